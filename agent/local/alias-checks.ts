import type { Clock, Random } from "../../lib/env/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import { computeAliasOutcome } from "./alias.ts";
import type { LocalCheck, ReportCheck } from "./local-agent.ts";
import type { RegistrationTable } from "./registration-table.ts";
import { followRemoteAlias } from "./remote-alias.ts";

export interface AliasCheckOptions {
	/** Name of this agent's node. */
	readonly nodeName: string;
	readonly table: RegistrationTable;
	readonly endpoints: Endpoints;
	readonly clock: Clock;
	readonly random: Random;
	/** Returns the token for checks that were registered without a token. */
	readonly defaultToken: () => string;
	readonly report: ReportCheck;
}

/** Reports the results of alias checks, which mirror the status of another service or node. */
export interface AliasChecks {
	/** Starts an alias check, or replaces the one with the same ID. Does nothing for other checks. */
	start(check: LocalCheck): void;
	stop(checkId: string): void;
	/** Called when a check of this service has changed. An empty ID stands for the node's checks. */
	serviceChanged(serviceId: string): void;
	close(): void;
}

export function createAliasChecks(options: AliasCheckOptions): AliasChecks {
	const { nodeName, table, endpoints, clock, random, report } = options;
	/** The functions that stop watching a remote node, by the ID of the alias check. */
	const remoteWatches = new Map<string, () => void>();

	function isLocalNode(name: string): boolean {
		return name === "" || name.toLowerCase() === nodeName.toLowerCase();
	}

	function stop(checkId: string): void {
		remoteWatches.get(checkId)?.();
		remoteWatches.delete(checkId);
	}

	/**
	 * Reports the status of an alias check that follows this node or one of its services. Does nothing for other checks.
	 */
	function update({ registered: { alias }, current: { checkId } }: LocalCheck): void {
		if (alias === undefined || !isLocalNode(alias.node)) return;

		const { serviceId } = alias;
		// The empty service ID selects the node's checks, which also count for each of its services.
		const followed = [...table.checksOf(serviceId), ...(serviceId === "" ? [] : table.checksOf(""))];
		const { status, output } = computeAliasOutcome(
			alias,
			table.services.has(serviceId),
			followed.map((check) => check.current),
			checkId,
		);

		report(checkId, status, output);
	}

	return {
		start(check) {
			const { checkId } = check.current;
			const { alias } = check.registered;
			stop(checkId);
			if (alias === undefined) return;

			if (isLocalNode(alias.node)) {
				update(check);
				return;
			}

			const stopWatching = followRemoteAlias(alias, checkId, {
				endpoints,
				clock,
				random,
				token: () => check.token || options.defaultToken(),
				report: ({ status, output }) => report(checkId, status, output),
			});
			remoteWatches.set(checkId, stopWatching);
		},

		stop,

		serviceChanged(serviceId) {
			for (const check of [...table.aliases()]) {
				// A change to the node's checks affects every alias.
				if (check.registered.alias?.serviceId === serviceId || serviceId === "") update(check);
			}
		},

		close() {
			for (const stopWatching of remoteWatches.values()) stopWatching();
			remoteWatches.clear();
		},
	};
}
