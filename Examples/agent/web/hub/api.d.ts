// Written by the command typescript of a ProcessHub program. Do not edit.
import type * as Swift from "./values.js";

/** What the gateway exposes, by name. */
export interface HubAPI {
    commands: {
        "account.erase": { input: Swift.Nothing; output: Swift.Nothing; refusal: never };
        "chat.decide": { input: Decision; output: Swift.Nothing; refusal: never };
        "chat.say": { input: string; output: Swift.Nothing; refusal: Refusal };
        "chat.stop": { input: number; output: Swift.Nothing; refusal: never };
    };
    reads: {
        "account.id": { input: Swift.Nothing; output: string };
        "chat.before": { input: number; output: Turn[] };
    };
    live: {
        "chat.current": { value: Turn; event: Turn };
    };
    lists: {
        "chat.all": { input: Swift.Nothing; value: Heading[] };
    };
    signals: {
    };
}

export type Decision = {
    approval: string;
    isApproved: boolean;
};

export type Heading = {
    id: string;
    title: string;
};

export type Message = {
    content: string;
    role: Message.Role;
    toolCallId?: string;
    toolCalls?: ToolCall[];
};

export type Message$Role = "assistant" | "system" | "tool" | "user";
export namespace Message { export type Role = Message$Role; }

export type Refusal = {
    why: string;
};

export type ToolCall = {
    extraContent?: { [key: string]: { [key: string]: string } };
    function: ToolCall.Function;
    id: string;
    type: string;
};

export type ToolCall$Function = {
    arguments: string;
    name: string;
};
export namespace ToolCall { export type Function = ToolCall$Function; }

export type Turn = {
    activity?: string;
    approval?: string;
    call?: ToolCall;
    messages: Message[];
    note?: string;
    number: number;
};
