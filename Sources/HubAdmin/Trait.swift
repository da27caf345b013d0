// SPDX-License-Identifier: Apache-2.0

#if !Admin
    #error("HubAdmin needs the trait Admin: add it to `traits:` in your dependency on swift-process-hub")
#endif
