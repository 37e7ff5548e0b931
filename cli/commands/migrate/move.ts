import type { Client } from "../../../client/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { PortState } from "../port-state.ts";
import type { Side } from "./side.ts";

/** What each step of a move needs. */
export interface Move {
	readonly from: Side;
	readonly to: Side;
	readonly fromClient: Client;
	readonly toClient: Client;
	/** Talks to the new servers with the token of the old ones, because the tokens are moved, too. */
	readonly movedClient: Client;
	/** Runs for each old server, to stop it; undefined if the user does it. */
	readonly stopCommand: string | undefined;
	/** Keeps the state of the old servers. */
	readonly keep: (snapshot: Uint8Array) => Promise<void>;
	/** Connects to a port of an old server. */
	readonly portState: (host: string, port: number) => Promise<PortState>;
	readonly clock: Clock;
	readonly print: (text: string) => void;
	readonly environment: Readonly<Record<string, string>>;
}
