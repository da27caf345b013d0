// Written by the command typescript of a ProcessHub program. Do not edit.
import type * as Swift from "./values.js";

/** What the gateway exposes, by name. */
export interface HubAPI {
    commands: {
        "notes.add": { input: string; output: number; refusal: NoteRefused };
        "notes.remove": { input: number; output: Swift.Nothing; refusal: never };
    };
    reads: {
    };
    live: {
        "notes.all": { value: Note[]; event: Note[] };
    };
    lists: {
        "notes.fullest": { input: Swift.Nothing; value: Rank[] };
    };
    signals: {
    };
}

export type Note = {
    id: number;
    text: string;
};

export type NoteRefused = {
    why: string;
};

export type Rank = {
    isMine: boolean;
    notes: number;
};
