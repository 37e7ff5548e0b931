import type { Tool } from "../../lib/api/index.ts";
import { type Clock, untilBeatMs } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { type ConsumerLog, encodeRenewal } from "../datacenter/index.ts";
import type { Endpoints } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";

const tickMs = 1_000;
/** Changes to tools are reported after this short delay, because people are waiting to see them. */
const toolsDelayMs = 100;
/** A tick that comes this much too early still repeats a report. */
const toleranceMs = 100;
const urgentRepeatMs = 2_000;
/**
 * Lists of up to this many clients are part of every report. A longer list is omitted until its pause is over, so that
 * it does not delay reports about tools.
 */
const shortListMax = 200;
/** An unchanged list is reported again after this time, because the leader forgets it after 90 s. */
const repeatMs = 30_000;
/** How often old entries are removed. */
const pruneMs = 10_000;
/**
 * The pause between reports of changes grows by this much for each entry in the list, so that long lists do not keep
 * the leader busy.
 */
const pauseMsPerEntry = 3;
/** The pause after an unexpected failure, such as a missing permission. */
const retryMs = 5_000;
/** The pause after a server did not recognize the request, because it runs Consul or an older disco. */
const unsupportedMs = 10 * 60 * 1000;

/** Reports are sent only if a disco server is known, because Consul's servers would log an error for each one. */
function isDiscoServer({ tags }: Pick<AgentMemberRecord, "tags">): boolean {
	return tags["role"] === "consul" && tags["build"]?.endsWith(":disco") === true;
}

/**
 * Reports the programs that use this agent to the leader, shortly after each change and then periodically. Returns a
 * function that stops reporting.
 */
export function reportConsumers(deps: {
	readonly log: ConsumerLog;
	readonly node: string;
	readonly endpoints: Endpoints;
	readonly members: () => readonly Pick<AgentMemberRecord, "tags">[];
	readonly token: () => string;
	readonly clock: Clock;
	readonly logger: Logger;
}): () => void {
	const { log, node, endpoints, members, token, clock, logger } = deps;
	const startMs = clock.monotonicMs();

	/** The last report about clients, and the last report about tools. */
	let clients = { version: 0, count: 0, atMs: startMs };
	let tools = { version: 0, atMs: startMs };
	let prunedAtMs = startMs;
	let notBeforeMs = 0;
	let isStopped = false;
	/** A short message that extends the last report. It is not used for a while after a leader has rejected one. */
	let renewal = "";
	let noRenewalUntilMs = 0;
	/** Whether the next tick is scheduled early, or a tick is running. */
	let isTickSoon = false;
	let timer = clock.after(tickMs, tick);

	log.onToolChanged = () => {
		if (isTickSoon || isStopped) return;
		isTickSoon = true;
		timer.cancel();
		timer = clock.after(toolsDelayMs, tick);
	};

	function tick(): void {
		isTickSoon = true;
		const nowMs = clock.monotonicMs();
		if (nowMs - prunedAtMs >= pruneMs) {
			prunedAtMs = nowMs;
			log.prune();
		}

		const currentTools = log.tools();
		const toolsRepeatMs = toolsRepeatIntervalMs(currentTools);
		const maySendClients = nowMs - clients.atMs >= Math.min(clients.count * pauseMsPerEntry, repeatMs);
		const areClientsDue = maySendClients && (log.version !== clients.version || nowMs - clients.atMs >= repeatMs);
		const areToolsDue = log.toolsVersion !== tools.version || nowMs - tools.atMs >= toolsRepeatMs - toleranceMs;
		const isDue =
			log.version > 0 && nowMs >= notBeforeMs && (areClientsDue || areToolsDue) && members().some(isDiscoServer);

		const withClients = maySendClients || clients.count <= shortListMax;
		const { toolsVersion } = log;
		const mayRenew = !areClientsDue && toolsVersion === tools.version && renewal !== "" && nowMs >= noRenewalUntilMs;

		const send = async () => {
			if (!isDue || (mayRenew && (await renew(nowMs)))) return;
			await report(nowMs, withClients, 3 * toolsRepeatMs);
		};
		void send().finally(() => schedule(log.toolsVersion !== toolsVersion));
	}

	function schedule(toolsChanged: boolean): void {
		if (isStopped) return;

		isTickSoon = toolsChanged || log.toolsExpireAtMs - clock.monotonicMs() < tickMs;
		timer = clock.after(isTickSoon ? toolsDelayMs : untilBeatMs(tickMs, clock), tick);
	}

	/** Extends the last report. Returns false if the leader needs a full report instead. */
	async function renew(nowMs: number): Promise<boolean> {
		try {
			await endpoints.consumers?.report(node, renewal, { datacenter: "", token: token() });
			tools = { ...tools, atMs: nowMs };
			return true;
		} catch (error) {
			noRenewalUntilMs = nowMs + repeatMs;
			logger.debug("failed to renew the report of this agent's tools; sending a full report", {
				error: errorMessage(error),
			});
			return false;
		}
	}

	async function report(nowMs: number, withClients: boolean, validMs: number): Promise<void> {
		const { version, toolsVersion } = log;
		const list = withClients ? log.report() : { Node: node, SentMs: clock.nowMs(), Tools: log.tools() };
		if ("Clients" in list) clients = { ...clients, count: list.Clients.length, atMs: nowMs };

		try {
			const encoded = JSON.stringify({ ...list, ToolsValidMs: validMs });
			await endpoints.consumers?.report(node, encoded, { datacenter: "", token: token() });
			renewal = encodeRenewal(list.SentMs);
			if (withClients) clients = { ...clients, version };
			tools = { version: toolsVersion, atMs: nowMs };
		} catch (error) {
			const message = errorMessage(error);
			const isUnsupported = message.includes("rpc: can't find");
			const failurePauseMs = isUnsupported ? unsupportedMs : retryMs;
			const pauseMs = errorCode(error) === "NO_LEADER" ? tickMs : failurePauseMs;
			notBeforeMs = clock.monotonicMs() + pauseMs;
			logger.debug("failed to report the programs that use this agent; trying again", { error: message });
		}
	}

	return () => {
		isStopped = true;
		timer.cancel();
	};
}

/**
 * Returns the interval at which unchanged tools are reported again. It is short for tools with routes or problems,
 * because a new leader needs those quickly and few agents have any.
 */
function toolsRepeatIntervalMs(tools: readonly Tool[]): number {
	const isUrgent = tools.some(
		({ Routes, Ready, Problems = [] }) => Routes !== undefined || !Ready || Problems.length > 0,
	);
	return isUrgent ? urgentRepeatMs : repeatMs;
}
