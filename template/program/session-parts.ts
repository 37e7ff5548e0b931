import type { Client } from "../../client/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ProcessSecrets } from "../../lib/secrets/process-secrets.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { Dependency, KeySecrets, Selection } from "../dependencies/index.ts";
import type { Haproxy } from "../haproxy/index.ts";
import type { Supervisor } from "../process/supervisor.ts";
import type { SourceWatch } from "../render/hot-reload.ts";
import type { RenderingDependencies } from "../render/recorder.ts";
import type { ChangeTimes } from "../report/change-times.ts";
import type { NginxWatch } from "../report/nginx-watch.ts";
import type { UnreadFiles } from "../report/unread-files.ts";
import type { WatchHealth } from "../report/watch-health.ts";
import type { Runner, Watches } from "../runner/index.ts";
import type { Source } from "../sources/agent-client.ts";
import type { LoadedUnits } from "../units/load-units.ts";
import type { BalancerPlugin, SessionBalancer } from "./balancer-plugin.ts";

export interface SessionOptions {
	/** Whether to fail if a template cannot be loaded. */
	readonly strict: boolean;
	readonly secrets: ProcessSecrets;
	readonly plugin: BalancerPlugin;
	/** The paths from `-config`. */
	readonly configPaths?: readonly string[];
	/** The templates' commands that have succeeded. The sessions of one process share it. */
	readonly succeededCommands?: Set<string>;
	/** Receives the output of `-dry`. By default, it goes to standard output. */
	readonly print?: (text: string) => void;
	/** Called with every value that arrives. */
	readonly onData?: (dependency: Dependency, value: unknown, secrets?: KeySecrets) => void;
	/** Called when a balancer has started or reloaded its proxy. */
	readonly onProxyLoaded?: () => void;
}

/** The objects that are needed to prepare a session. */
export interface Dependencies {
	readonly config: RuntimeConfig;
	readonly log: Logger;
	readonly client: Client;
	readonly secrets: ProcessSecrets;
	/** Wraps a client so that a list that is empty only because of the token's permissions becomes an error. */
	readonly withHiddenReadCheck: Source["withHiddenReadCheck"];
	readonly haproxy: Haproxy;
	/** Undefined if the configuration has no `routes` block. */
	readonly balancer: SessionBalancer | undefined;
	/** Measures how long changes take. Undefined if this program does not report to an agent. */
	readonly times: ChangeTimes | undefined;
}

export interface SessionWatches extends Watches {
	/** Returns what the last response to a filter or a prepared query has left out. */
	findSelection(id: string): Selection | undefined;
}

/** Everything that a prepared session consists of. */
export interface PreparedSession extends Dependencies, LoadedUnits {
	readonly renderingDeps: RenderingDependencies;
	readonly program: Supervisor;
	readonly health: WatchHealth;
	readonly nginx: NginxWatch;
	readonly unreadFiles: UnreadFiles;
	readonly watches: SessionWatches;
	readonly runner: Runner;
	/** Set while the template sources are being watched. */
	hotReload?: SourceWatch;
	/** Set if the configuration that was to replace this session has been refused. */
	refusedReload?: string;
	readonly findLostServices?: (() => string | undefined) | undefined;
}

/** Returns whether a template is reloaded when its source changes. */
export function reloadsTemplates({ watchTemplates, once, parseOnly }: RuntimeConfig): boolean {
	return watchTemplates && !once && !parseOnly;
}
