import type { Client } from "../../../client/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { PortState } from "../port-state.ts";
import type { Side } from "./side.ts";

/**
 * The context that every step of a migration needs. A migration moves a datacenter's state and agents from the old
 * servers (`from`) to the new ones (`to`).
 */
export interface Migration {
	readonly from: Side;
	readonly to: Side;
	/** Talks to the old leader. */
	readonly fromClient: Client;
	/** Talks to the new servers with their original token, which works until the first snapshot is restored. */
	readonly toClient: Client;
	/**
	 * Talks to the new servers with the old servers' token. It is needed after the first restore, which replaces the new
	 * servers' tokens with the old ones.
	 */
	readonly movedClient: Client;
	/** The command that stops one old server; undefined if the user stops them by hand. */
	readonly stopCommand: string | undefined;
	/** Saves a snapshot of the old servers' state to a file, as a backup. */
	readonly keep: (snapshot: Uint8Array) => Promise<void>;
	/** Probes a port of an old server. */
	readonly portState: (host: string, port: number) => Promise<PortState>;
	readonly clock: Clock;
	readonly print: (text: string) => void;
	/** The environment variables for `stopCommand`. */
	readonly environment: Readonly<Record<string, string>>;
}
