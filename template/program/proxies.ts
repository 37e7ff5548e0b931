import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { passAllVariables } from "../../lib/process/environment.ts";
import type { RuntimeConfig } from "../config/index.ts";
import { type AppliedChange, createNodeAccess, Haproxy } from "../haproxy/index.ts";
import type { Supervisor } from "../process/supervisor.ts";
import type { Runner } from "../runner/index.ts";
import type { BalancerDependencies, BalancerPlugin, SessionBalancer } from "./balancer-plugin.ts";
import { findBlockedPort } from "./blocked-port.ts";
import type { VariablesFor } from "./child-variables.ts";
import type { Dependencies } from "./session-parts.ts";

export function createHaproxyDriver(
	{ config, client, withHiddenReadCheck, log, times }: Omit<Dependencies, "haproxy" | "balancer" | "secrets">,
	runner: () => Runner | undefined,
): Haproxy {
	return new Haproxy(config.haproxy, {
		access: createNodeAccess(nodeClock, log),
		client: withHiddenReadCheck(client),
		clock: nodeClock,
		random: nodeRandom,
		log,
		waitMs: config.blockQueryWaitMs,
		passive: config.dry || config.noCommands || config.parseOnly,
		once: config.once,
		...(times === undefined ? {} : { onApplied: (change: AppliedChange) => times.recordApplied(change) }),
		findBlockedPort,
		onRenderDue: () => runner()?.refresh(),
		onMaintenanceDue: () => runner()?.wake(),
	});
}

/** Passes a rendering on to `-exec`, or to the balancer that controls it. Resolves with the error of a command. */
export function notifyExec(changed: boolean, program: Supervisor, balancer: SessionBalancer | undefined) {
	return balancer === undefined ? program.rendered(changed) : balancer.rendered(changed, program);
}

/** Returns whether a balancer only reads routes, without running a proxy. */
export function isPassive({ dry, parseOnly, exec }: RuntimeConfig): boolean {
	return dry || parseOnly || exec === undefined;
}

export async function createBalancer(
	plugin: BalancerPlugin,
	config: RuntimeConfig,
	variablesFor: VariablesFor,
	deps: Pick<BalancerDependencies, "client" | "activity" | "log" | "onPartialsChanged" | "onLoaded">,
): Promise<SessionBalancer | undefined> {
	if (config.routes === undefined) return undefined;

	return plugin.create(config.routes, {
		...deps,
		clock: nodeClock,
		random: nodeRandom,
		waitMs: config.blockQueryWaitMs,
		passive: isPassive(config),
		environment: variablesFor(config.exec?.environment ?? passAllVariables),
	});
}
