// SPDX-License-Identifier: Apache-2.0
// What the functions of optimistic.mjs that run in a page find there.

declare var React: any, ReactDOM: any, client: any, hub: any, page: any;
declare var seen: { failures: (string | null)[]; count?: number };
