import type { Client } from "../../../client/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { PortState } from "../port-state.ts";
import type { Side } from "./side.ts";

/** The context that every step of a migration needs. */
export interface Migration {
	readonly from: Side;
	readonly to: Side;
	readonly fromClient: Client;
	readonly toClient: Client;
	/** Talks to the new servers with the old servers' token, because the tokens are migrated too. */
	readonly movedClient: Client;
	/** The command that stops one old server; undefined if the user stops them by hand. */
	readonly stopCommand: string | undefined;
	/** Saves a snapshot of the old servers' state. */
	readonly keep: (snapshot: Uint8Array) => Promise<void>;
	/** Probes a port of an old server. */
	readonly portState: (host: string, port: number) => Promise<PortState>;
	readonly clock: Clock;
	readonly print: (text: string) => void;
	readonly environment: Readonly<Record<string, string>>;
}
