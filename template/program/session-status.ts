import { destinationProblem } from "../../lib/node/own-destinations.ts";
import type { Haproxy } from "../haproxy/index.ts";
import type { Reason } from "../report/reasons.ts";
import { redactedStatus, type Status, templateStatus } from "../report/status.ts";
import type { WatchHealth } from "../report/watch-health.ts";
import type { Waiting } from "../runner/index.ts";
import type { Unit } from "../units/unit.ts";
import type { PreparedSession } from "./session-parts.ts";

/** Returns the status. Announcements leave out HAProxy's backends, which are expensive to list. */
export function buildStatus(session: PreparedSession, { listsBackends = true } = {}): Status {
	const { client, secrets, haproxy, balancer, health, runner, units, watches } = session;
	const reports = runner.report();
	const blocks = listsBackends ? haproxy.status() : [];
	const haproxyProblem = haproxy.problem();
	const routes = balancer?.status();
	const expiries = secrets.expiries();
	// A template that waits or has failed gives a more precise reason.
	const isRendered = reports.every(({ state }) => state === "rendered");
	const readerProblem = isRendered ? (session.nginx.problem() ?? destinationProblem()) : undefined;
	const problem = isRendered ? (readerProblem ?? findDenial(session) ?? findRefusal(session)) : undefined;

	const status: Status = {
		Ready: isRendered && readerProblem === undefined && haproxyProblem === undefined && routes?.Ready !== false,
		Agent: client.address,
		Watches: watches.size(),
		WatchRestarts: health.restarts(),
		Failing: health.listFailing(watches.has),
		Templates: reports.map((report, position) =>
			templateStatus(report, describeDestination(units[position] as Unit), (id) => reasonFor(id, health, haproxy)),
		),
		...(blocks.length === 0 && balancer === undefined ? {} : { Haproxy: blocks }),
		...(haproxyProblem === undefined ? {} : { HaproxyProblem: haproxyProblem }),
		...(problem === undefined ? {} : { Problem: problem }),
		...(expiries.length === 0 ? {} : { Expiries: expiries }),
		Balancer: routes,
	};

	return redactedStatus(status, (text) => secrets.redactor.redact(text));
}

/** A denial does not affect `/ready`, because the expiry of a shared token would fail all instances together. */
function findDenial({ health, watches, haproxy }: PreparedSession): string | undefined {
	if (!health.hasDenial(watches.has) && !haproxy.hasDenial) return undefined;
	return "a read is denied, so the files no longer follow changes; disco-template's log names the missing permission";
}

/** A refused reload does not affect `/ready`, because the files stay current with the previous templates. */
export function findRefusal({ refusedReload, hotReload }: PreparedSession): string | undefined {
	return refusedReload ?? hotReload?.refusal();
}

export function describeDestination({ group, members }: Unit): string {
	return group === undefined ? (members[0]?.config.destination ?? "") : `group "${group}"`;
}

export function formatWaitLines(waits: readonly Waiting[], getReason: (id: string) => Reason): readonly string[] {
	return waits.map(({ dependency: { id }, at }) => `${at} waits for ${id}: ${getReason(id).text}`);
}

/**
 * Returns the reason why the data of a dependency is missing. The HAProxy driver is checked first, because it is the
 * source of server lines and knows why they are missing.
 */
export function reasonFor(id: string, health: WatchHealth, haproxy: Haproxy): Reason {
	const text = haproxy.waitsFor(id);
	return text === undefined ? health.reasonFor(id) : { code: "asked", text };
}
