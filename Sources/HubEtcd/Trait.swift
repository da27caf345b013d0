// SPDX-License-Identifier: Apache-2.0

#if !Etcd
    #error("HubEtcd needs the trait Etcd: add it to `traits:` in your dependency on swift-process-hub")
#endif
