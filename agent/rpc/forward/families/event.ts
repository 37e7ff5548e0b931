import { methods } from "../../wire/methods.ts";
import type { Caller } from "../caller.ts";
import { sendWrite } from "../caller.ts";

/** A user event, as it is sent to the server that broadcasts it. */
export interface EncodedEvent {
	/** The event's name, without the prefix that marks user events in gossip. */
	readonly name: string;
	/** The payload, already encoded for gossip. */
	readonly payload: Uint8Array;
	/** The token of the request that fired the event. */
	readonly token: string;
}

/** Asks a server in the given datacenter to broadcast a user event there. */
export async function broadcastEventViaServer(
	caller: Caller,
	datacenter: string,
	{ name, payload, token }: EncodedEvent,
): Promise<void> {
	await sendWrite(caller, methods.eventFire, { Name: name, Payload: payload }, { datacenter, token });
}
