import type { Client } from "../../client/index.ts";
import type { Clock, Random } from "../../lib/env/index.ts";
import type { PromptConnection, SocketAddress } from "../../lib/haproxy/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { LoadedMark } from "./loaded-mark.ts";
import type { AppliedChange } from "./published-backend.ts";

/** How a driver reaches HAProxy and the disk. */
export interface DriverAccess {
	connect(address: SocketAddress, timeoutMs: number): Pick<PromptConnection, "ask" | "close">;
	/** Returns undefined if the path is no regular file that can be read. */
	readFile(path: string): string | undefined;
	openMark(file: string): Pick<LoadedMark, "read" | "set">;
}

export interface DriverDependencies {
	readonly access: DriverAccess;
	readonly client: Client;
	readonly clock: Clock;
	readonly random: Random;
	readonly log: Logger;
	readonly waitMs: number;
	/** If set, the running HAProxy is left alone (`-dry`, `-no-commands`). */
	readonly passive: boolean;
	/** Set if the program exits after one rendering (`-once`). */
	readonly once: boolean;
	/** Called when every HAProxy has applied a change. The change's `receivedMs` comes from the clock's `monotonicMs`. */
	readonly onApplied?: (change: AppliedChange) => void;
	/** Has an entry for each watch whose reads are denied. */
	readonly deniedWatches?: Set<unknown>;
	readonly findBlockedPort: (reload: PlannedReload) => Promise<string | undefined>;
	/** Called when the templates must be executed again, although their data has not changed. */
	readonly onRenderDue: () => void;
	/** Called when `maintain` has work to do, or `observe` has news. */
	readonly onMaintenanceDue: () => void;
}

/** Describes how a template's file is written and loaded. */
export interface Destination {
	/** The step that reloads HAProxy. The balancer observes its reloads itself, and may postpone them. */
	readonly reloadedBy: "command" | "exec" | "balancer" | undefined;
	/** How long a new process may take to reply after the reload. */
	readonly loadTimeoutMs: number;
	/** The longest `wait` of the template. */
	readonly waitMs: number;
	/** Whether the driver may ask the runner for a reload of the file as it is. */
	readonly canRepair: boolean;
	/** Whether the template has a `verify` command whose failure rolls the file back. */
	readonly verifies: boolean;
	/** Replaces the file, with the template's checks but without its command. */
	readonly rewrite: (text: string) => Promise<void>;
}

/** What a new text means for HAProxy, and the steps around its write. */
export interface PreparedWrite {
	readonly needsReload: boolean;
	/** Whether that reload is needed only for servers. */
	readonly hasOnlyServers?: boolean;
	before?(): Promise<void>;
	after(): void;
}

export interface PlannedReload {
	readonly text: string;
	/** The text that the process `pid` runs. */
	readonly loadedText: string;
	readonly pid: number;
	/** Whether HAProxy has already ignored a reload with this text. */
	readonly hasFailed: boolean;
}
