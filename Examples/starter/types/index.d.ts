// Written by the command typescript of a ProcessHub program. Do not edit.
export { connect, isErrorOf, CallError, ErrorOf, HubClient, HubOptions, ActivityOutput, ReceivedSignal } from "./client.js";
export * from "./api.js";
