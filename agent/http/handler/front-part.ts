import type { Socket } from "node:dgram";
import type { WatchSet } from "../../endpoints/index.ts";

/**
 * Further work for front threads, next to HTTP. The program that composes the agent adds it to `FrontOptions.parts`, because this folder cannot
 * import the others. scripts/build.mjs builds the module of each part (`threads`).
 */
export interface FrontPart {
	/** A module that exports `start` (`StartPart`). Each thread loads it. */
	readonly program: URL;
	/** Returns the settings for the module of a new thread: anything that can be sent to a thread. */
	readonly settings: () => unknown;
	/** UDP sockets. Each thread gets a descriptor of its own for them, and one of the threads reads each packet (`front/udp-readers.ts`). */
	readonly sockets: readonly Socket[];
	/** Returns whether threads can answer packets now. Otherwise the main thread reads them all. Called every second. */
	readonly mayShare: () => boolean;
	/** Returns whether threads would take over much work now. Called every second; a busy agent then starts them. */
	readonly isBusy?: () => boolean;
	/** Receives the module's messages. */
	readonly receive: (message: unknown, thread: PartThread) => void;
}

/** What an answer depends on (`front/versions.ts`). */
interface Stamp {
	readonly rules: number;
	readonly topics: readonly number[];
}

/** The front thread that sent a message. */
export interface PartThread {
	/** Sends a message to the module in this thread. */
	readonly send: (message: unknown) => void;
	readonly versions: {
		/** Call it before you read the answer. */
		readonly rulesNow: () => number;
		/** Returns a stamp for `StartPart`'s `isCurrent`, or undefined if something has changed since the answer was read. */
		readonly stampOf: (notes: WatchSet, rulesBefore: number) => Stamp | undefined;
	};
}

/** Starts a part in a front thread. */
export type StartPart = (port: {
	readonly settings: unknown;
	readonly versions: {
		/** Returns whether an answer with this stamp (`versions.ts`) would still be the same. */
		readonly isCurrent: (stamp: Stamp) => boolean;
	};
	readonly send: (message: unknown) => void;
}) => {
	readonly receive: (message: unknown) => void;
	/** Called with each UDP socket of the part, which is bound. */
	readonly socket: (socket: Socket) => void;
};
