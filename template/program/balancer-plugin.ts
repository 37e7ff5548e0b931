/** The balancer's interface for disco-template. `balancer/` implements it, and `template/main.ts` passes it in. */

import type { RoutesConfig } from "../../balancer/settings/index.ts";
import type { Client } from "../../client/index.ts";
import type { Activity, Clock, Random } from "../../lib/env/index.ts";
import type { DiscoError } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import type { FunctionContext } from "../functions/index.ts";
import type { BalancerStatus } from "../report/status.ts";
import type { RunnerTemplate, Template } from "../runner/index.ts";
import type { RouteFunctions } from "../spec/index.ts";

/** Each method loads its code when it is first called, so that a run without routes starts faster. */
export interface BalancerPlugin {
	/** Runs `disco-template balancer`, and resolves with its exit status. */
	runCommand(args: readonly string[], dependencies: CommandDependencies): Promise<number>;
	/** Creates the balancer of a `routes` block without starting it. */
	create(config: RoutesConfig, dependencies: BalancerDependencies): Promise<SessionBalancer>;
	loadRouteFunctions(): Promise<RouteFunctions>;
}

/** The methods that a session calls. `balancer/main.ts` describes them. */
export interface SessionBalancer {
	readonly functions: FunctionContext["routes"];
	prepare(): Promise<void>;
	run(): Promise<void>;
	withPartialCheck<Unit extends { readonly members: readonly UnitMember[] }>(unit: Unit): Unit;
	withWriteCheck(template: RunnerTemplate, members: readonly UnitMember[]): RunnerTemplate;
	rendered(changed: boolean, child: ProxyProcess): Promise<DiscoError | undefined>;
	status(): BalancerStatus | undefined;
	leaveDns(): Promise<void>;
	close(): Promise<void>;
}

/** The dependencies that disco-template injects into a balancer. */
export interface BalancerDependencies {
	/**
	 * The client for the agent. If the token lacks permission to read a list, it fails instead of returning an empty
	 * list.
	 */
	readonly client: Client;
	readonly clock: Clock;
	/** Notified of every event that gives the polling loops work to do. */
	readonly activity: Activity;
	readonly random: Random;
	readonly log: Logger;
	/** The maximum duration of a blocking query. */
	readonly waitMs: number;
	/**
	 * Whether the balancer only reads: it neither changes HAProxy nor orders certificates (with `-dry`, or without
	 * `exec`).
	 */
	readonly passive: boolean;
	/** The environment variables for HAProxy or nginx. */
	readonly environment: Readonly<Record<string, string>>;
	/** Called when a file in the partials directory has changed. */
	readonly onPartialsChanged: () => void;
	/** Called when the proxy has loaded its configuration file, at startup or on a reload. */
	readonly onLoaded: (file: string) => void;
}

/** What `disco-template balancer` needs from the program. */
export interface CommandDependencies {
	readonly variables: Readonly<Record<string, string | undefined>>;
	readonly print: (text: string) => void;
	/** Runs disco-template with these arguments. */
	readonly render: (args: readonly string[]) => Promise<number>;
}

/** A template with its configuration. A unit is a group of members that are rendered together. */
export interface UnitMember {
	readonly template: Template;
	readonly config: TemplateConfig;
}

/** The process of HAProxy or nginx. */
export interface ProxyProcess {
	/** Returns whether the process has been started. */
	started(): boolean;
	/** Starts the process, or sends it the reload signal if files have changed. */
	rendered(changed: boolean): Promise<DiscoError | undefined>;
}
