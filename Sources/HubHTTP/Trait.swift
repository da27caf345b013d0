// SPDX-License-Identifier: Apache-2.0

#if !Admin
    #error("HubAdmin and HubGateway need the trait Admin: add it to `traits:` in your dependency")
#endif
