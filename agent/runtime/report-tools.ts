import type { Activity, Clock } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Tool } from "../../protocol/api/index.ts";
import { toUpdate } from "../../protocol/tools/state-update.ts";
import { encodeRenewal, type ToolLog } from "../datacenter/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import { isUnknownMethod } from "../rpc/index.ts";

// Each agent reports the programs that use it to the leader. A report has two lists: clients, the programs that send
// requests to the agent, and tools, disco's own programs such as balancers, which also report their state. Each list is
// sent after it changes, and is repeated so that it does not expire at the leader. If the leader accepts updates, a
// report leaves out what the previous one contained.

/** How often the agent checks whether a report is due. */
const tickMs = 1_000;
/** Changes to tools are reported after this short delay, because people are waiting to see them. */
const toolsDelayMs = 100;
/**
 * A repeat is sent up to this much early, so that a tick that fires slightly early does not postpone it to the next
 * tick.
 */
const toleranceMs = 100;
/** The repeat interval for tools whose state the leader needs quickly; see `toolsRepeatIntervalMs`. */
const urgentRepeatMs = 2_000;
/**
 * Lists of up to this many clients are part of every whole report. A longer list is omitted until its pause (see
 * `pauseMsPerEntry`) is over, so that it does not delay reports about tools.
 */
const shortListMax = 200;
/** An unchanged list is reported again after this time, because the leader forgets it after 90 s. */
const repeatMs = 30_000;
/** How often old entries are removed. */
const pruneMs = 10_000;
/**
 * The minimum pause between two reports of the clients is this much for each client in the list, so that long lists do
 * not keep the leader busy.
 */
const pauseMsPerEntry = 3;
/** The pause after an unexpected failure, such as a missing permission. */
const retryMs = 5_000;
/** The pause after a server did not recognize the request, because it runs Consul or an older disco. */
const unsupportedPauseMs = 10 * 60 * 1000;

/**
 * Returns whether a member is a server that runs disco. Reports are sent only if such a server is known, because
 * Consul's servers would log an error for each one.
 */
function isDiscoServer({ tags }: Pick<AgentMemberRecord, "tags">): boolean {
	return tags["role"] === "consul" && tags["build"]?.endsWith(":disco") === true;
}

/**
 * Reports the programs that use this agent to the leader, shortly after each change and then periodically. Returns a
 * function that stops reporting.
 */
export function reportTools(deps: {
	readonly log: ToolLog;
	readonly node: string;
	readonly endpoints: Endpoints;
	readonly members: () => readonly Pick<AgentMemberRecord, "tags">[];
	/** Returns whether this agent is the leader, and thus reports to itself. */
	readonly isLeader: () => boolean;
	readonly token: () => string;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}): () => void {
	const { log, node, endpoints, members, isLeader, token, clock, activity, logger } = deps;
	const startMs = clock.monotonicMs();

	/** The last report about clients, and the last report about tools. */
	let lastClientsReport = { version: 0, count: 0, atMs: startMs };
	let lastToolsReport = { version: 0, validMs: 0, atMs: startMs };
	let toolsStateVersion = 0;
	let prunedAtMs = startMs;
	let notBeforeMs = 0;
	let isStopped = false;
	/**
	 * A short message that extends the validity of the last report without repeating it; empty before the first report.
	 */
	let renewal = "";
	/** The last report, if the leader has it and accepts updates. */
	let updatable: { readonly sentMs: number; readonly tools: readonly Tool[] } | undefined;
	/** After the leader has rejected a renewal, only full reports are sent until this time. */
	let noRenewalUntilMs = 0;
	/** Whether the next tick is scheduled early, or a tick is running. */
	let isTickSoon = false;
	let timer = clock.after(tickMs, tick);

	log.onNewClient = () => activity.notify();
	log.onToolChanged = () => {
		wakeChoresIfToolsChanged();
		if (isTickSoon || isStopped) return;
		isTickSoon = true;
		timer.cancel();
		timer = clock.after(toolsDelayMs, tick);
	};

	/** New traffic figures are not an event, because a single visitor would keep the agent awake. */
	function wakeChoresIfToolsChanged(): void {
		if (log.toolsStateVersion !== toolsStateVersion) activity.notify();
		toolsStateVersion = log.toolsStateVersion;
	}

	function tick(): void {
		isTickSoon = true;
		const nowMs = clock.monotonicMs();
		pruneIfDue(nowMs);

		// No election or partition can come between the leader and its own report, so that is never urgent.
		const tools = log.tools();
		const toolsRepeatMs = isLeader() ? repeatMs : toolsRepeatIntervalMs(tools);
		// The tools stay valid for three intervals, so that one missed report does not make them expire.
		const validMs = 3 * toolsRepeatMs;

		wakeChoresIfToolsChanged();
		const { toolsVersion } = log;
		const { isDue, mayRenew, withClients, areClientsOutdated } = planReport(nowMs, toolsRepeatMs, validMs);

		const send = async () => {
			if (!isDue) return;
			if (mayRenew && (await renew(nowMs))) return;

			if (updatable !== undefined) {
				const outcome = await report(nowMs, withClients && areClientsOutdated, validMs);
				if (outcome !== "incomplete") return;
			}
			await report(nowMs, withClients, validMs);
		};
		void send().finally(() => schedule(log.toolsVersion !== toolsVersion, toolsRepeatMs));
	}

	function pruneIfDue(nowMs: number): void {
		if (nowMs - prunedAtMs >= pruneMs) {
			prunedAtMs = nowMs;
			log.prune();
		}
	}

	/** Decides whether a report is due, whether a renewal can replace it, and whether it includes the clients. */
	function planReport(nowMs: number, toolsRepeatMs: number, validMs: number) {
		const sinceClientsReportMs = nowMs - lastClientsReport.atMs;
		const clientsPauseMs = Math.min(lastClientsReport.count * pauseMsPerEntry, repeatMs);
		const maySendClients = sinceClientsReportMs >= clientsPauseMs;
		const areClientsOutdated =
			log.clientsVersion !== lastClientsReport.version || sinceClientsReportMs >= repeatMs - toleranceMs;
		const areClientsDue = maySendClients && areClientsOutdated;

		// A renewal keeps the validity of the last report, so another validity needs a new report.
		const isValidityOutdated = log.toolsVersion > 0 && validMs !== lastToolsReport.validMs;
		const haveToolsChanged = log.toolsVersion !== lastToolsReport.version || isValidityOutdated;
		const areToolsDue = haveToolsChanged || nowMs - lastToolsReport.atMs >= toolsRepeatMs - toleranceMs;

		// Version 0 means that no program has used this agent yet.
		const mayReport = log.version > 0 && nowMs >= notBeforeMs;
		const isRenewalAvailable = renewal !== "" && nowMs >= noRenewalUntilMs;

		return {
			isDue: mayReport && (areClientsDue || areToolsDue) && members().some(isDiscoServer),
			mayRenew: !areClientsDue && !haveToolsChanged && isRenewalAvailable,
			withClients: maySendClients || lastClientsReport.count <= shortListMax,
			areClientsOutdated,
		};
	}

	// Schedules the next tick. It comes early if the tools changed during the last report, or if one of them is about to
	// expire.
	function schedule(toolsChanged: boolean, toolsRepeatMs: number): void {
		if (isStopped) return;

		const nowMs = clock.monotonicMs();
		isTickSoon = toolsChanged || log.toolsExpireAtMs - nowMs < tickMs;
		if (isTickSoon) {
			timer = clock.after(toolsDelayMs, tick);
			return;
		}

		const hasWork = log.toolsVersion !== lastToolsReport.version || log.clientsVersion !== lastClientsReport.version;
		const repeatAtMs = Math.min(lastClientsReport.atMs + repeatMs, lastToolsReport.atMs + toolsRepeatMs) + toleranceMs;
		const dueAtMs = log.version > 0 ? Math.min(repeatAtMs, log.toolsExpireAtMs) : Number.POSITIVE_INFINITY;
		timer = activity.afterTick(tickMs, tick, { hasWork, dueInMs: dueAtMs - nowMs });
	}

	/** Extends the last report. Returns false if the leader needs a full report instead. */
	async function renew(nowMs: number): Promise<boolean> {
		try {
			await endpoints.tools?.report(node, renewal, { datacenter: "", token: token() });
			lastToolsReport = { ...lastToolsReport, atMs: nowMs };
			return true;
		} catch (error) {
			noRenewalUntilMs = nowMs + repeatMs;
			updatable = undefined;
			logger.debug("failed to renew the report of this agent's tools; sending a full report", {
				error: errorMessage(error),
			});
			return false;
		}
	}

	/**
	 * Sends an update if the leader accepts one, and otherwise the whole report. An update is `incomplete` if the
	 * leader does not have the previous report.
	 */
	async function report(nowMs: number, withClients: boolean, validMs: number) {
		const { clientsVersion, toolsVersion } = log;
		const list = withClients ? log.report() : { Node: node, SentMs: clock.nowMs(), Tools: log.tools() };
		if ("Clients" in list) lastClientsReport = { ...lastClientsReport, count: list.Clients.length, atMs: nowMs };

		const update = updatable && { Updates: updatable.sentMs, Tools: toToolUpdates(updatable.tools, list.Tools) };
		updatable = undefined;

		try {
			const encoded = JSON.stringify({ ...list, ...update, ToolsValidMs: validMs });
			const isUpdatable = await endpoints.tools?.report(node, encoded, { datacenter: "", token: token() });
			if (isUpdatable === true) updatable = { sentMs: list.SentMs, tools: list.Tools };
			else if (update !== undefined) return "incomplete";

			renewal = encodeRenewal(list.SentMs);
			if (withClients) lastClientsReport = { ...lastClientsReport, version: clientsVersion };
			lastToolsReport = { version: toolsVersion, validMs, atMs: nowMs };
			return "stored";
		} catch (error) {
			const message = errorMessage(error);
			const failurePauseMs = isUnknownMethod(error) ? unsupportedPauseMs : retryMs;
			const pauseMs = errorCode(error) === "NO_LEADER" ? tickMs : failurePauseMs;
			notBeforeMs = clock.monotonicMs() + pauseMs;
			logger.debug("failed to report the programs that use this agent; trying again", { error: message });
			return "failed";
		}
	}

	return () => {
		isStopped = true;
		timer.cancel();
	};
}

/** Leaves out of each tool what it shares with the tool at the same position in the previous report. */
function toToolUpdates(previous: readonly Tool[], current: readonly Tool[]): readonly Tool[] {
	return current.map((tool, position) => {
		const base = previous[position];
		return base === undefined ? tool : toUpdate(base, tool);
	});
}

/**
 * Returns the interval at which unchanged tools are reported again. It is short if a tool has routes or problems, or is
 * not ready, because a new leader needs that information quickly. Few agents have such tools, so the load stays low.
 */
function toolsRepeatIntervalMs(currentTools: readonly Tool[]): number {
	const isUrgent = currentTools.some(
		({ Routes, Ready, Problems = [] }) => Routes !== undefined || !Ready || Problems.length > 0,
	);
	return isUrgent ? urgentRepeatMs : repeatMs;
}
