import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import { passAllVariables } from "../../lib/process/environment.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import type { BalancerDependencies } from "../balancer/dependencies.ts";
import type { Balancer } from "../balancer/main.ts";
import type { RuntimeConfig } from "../config/index.ts";
import {
	type AppliedChange,
	createConfigFiles,
	createHaproxy,
	createHaproxyWithoutBlocks,
	type Haproxy,
} from "../haproxy/index.ts";
import type { VariablesFor } from "./child-variables.ts";
import type { Dependencies } from "./session-parts.ts";

export function createHaproxyDriver(
	{ config, client, withHiddenReadCheck, log, times }: Omit<Dependencies, "haproxy" | "balancer" | "secrets">,
	variablesFor: VariablesFor,
	onReloadDue: () => void,
): Haproxy {
	const deps = {
		client: withHiddenReadCheck(client),
		clock: nodeClock,
		random: nodeRandom,
		log,
		waitMs: config.blockQueryWaitMs,
		passive: config.dry || config.noCommands,
		once: config.once,
		...(times === undefined ? {} : { onApplied: (change: AppliedChange) => times.recordApplied(change) }),
	};

	if (config.haproxy.length === 0) {
		const otherFiles = config.routes === undefined ? undefined : createConfigFiles();
		const passive = deps.passive || config.parseOnly;
		return createHaproxyWithoutBlocks({
			...deps,
			passive,
			hasExec: config.exec !== undefined,
			otherFiles,
			onReloadDue,
		});
	}

	return createHaproxy(config.haproxy, {
		...deps,
		async reload({ reload, reloadTimeoutMs }) {
			if (reload === undefined) return;
			await runCommand(reload, { environment: variablesFor(passAllVariables), timeoutMs: reloadTimeoutMs });
		},
	});
}

/** Returns whether a balancer only reads routes, without running a proxy. */
export function isPassive({ dry, parseOnly, exec }: RuntimeConfig): boolean {
	return dry || parseOnly || exec === undefined;
}

export async function createBalancer(
	config: RuntimeConfig,
	variablesFor: VariablesFor,
	deps: Pick<BalancerDependencies, "client" | "activity" | "log" | "onPartialsChanged" | "onLoaded">,
): Promise<Balancer | undefined> {
	if (config.routes === undefined) return undefined;

	const { Balancer } = await import("../balancer/main.ts");
	return new Balancer(config.routes, {
		...deps,
		clock: nodeClock,
		random: nodeRandom,
		waitMs: config.blockQueryWaitMs,
		passive: isPassive(config),
		environment: variablesFor(config.exec?.environment ?? passAllVariables),
	});
}
