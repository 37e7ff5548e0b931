import { methods } from "../../wire/methods.ts";
import type { Caller } from "../caller.ts";
import { command } from "../caller.ts";

/** A user event on its way to the server that spreads it. */
export interface EncodedEvent {
	/** Without prefix. */
	readonly name: string;
	/** Encoded as gossip carries it. */
	readonly payload: Uint8Array;
	/** The token of the request that fired the event. */
	readonly token: string;
}

/** Asks a server of a datacenter to spread a user event there. */
export async function spreadEvent(
	caller: Caller,
	datacenter: string,
	{ name, payload, token }: EncodedEvent,
): Promise<void> {
	await command(caller, methods.eventFire, { Name: name, Payload: payload }, { datacenter, token });
}
