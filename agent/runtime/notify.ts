/**
 * Sends notifications about the cluster's problems to the receivers in `DISCO_NOTIFY`. This directory is loaded only if
 * the variable is set.
 *
 * Every few seconds, the agent computes the cluster's status. The `Tracker` decides which problems have begun or ended,
 * and one outbox per receiver delivers those changes. Agents with the same receivers coordinate through a gossip tag,
 * so that only one of them reports each problem.
 */

import { setMaxListeners } from "node:events";
import { pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import type { NotifyResult } from "../../protocol/api/index.ts";
import { isSettled } from "../../status/conclusions.ts";
import { FailedDeployments } from "../../status/notifications/deployments.ts";
import type { Change } from "../../status/notifications/message.ts";
import { createOutbox } from "../../status/notifications/outbox.ts";
import { findPeers, formatNotifyTag, notifyTag, shortHash } from "../../status/notifications/peers.ts";
import { openReportedFile } from "../../status/notifications/reported-file.ts";
import { sendMessage, sendSample } from "../../status/notifications/send.ts";
import { Tracker } from "../../status/notifications/tracker.ts";
import type { ComputeStatus } from "../http/index.ts";
import { dependsOnOthers } from "../leader/index.ts";
import { allowAll, anonymousToken } from "../security/policy/index.ts";
import type { AgentContext } from "./agent-context.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";
import { createOwnKeysReader } from "./own-keys.ts";

const intervalMs = 5_000;

/**
 * Watches the status and sends notifications until the agent stops. Returns a function that sends a test message.
 * `failures` is kept up to date with an error message for each receiver whose last notification was not delivered.
 */
export async function startNotifying(
	context: AgentContext,
	datacenter: OwnDatacenter,
	computeStatus: ComputeStatus,
	failures: Map<string, string>,
): Promise<() => Promise<readonly NotifyResult[]>> {
	const { config, clock, activity, opened } = context;
	const { notify: receivers, nodeName: node } = config;
	const logger = context.logger.named("agent.notify");

	const stopped = new AbortController();
	const { signal } = stopped;
	setMaxListeners(0, signal);
	const sendOptions = { variables: process.env, signal };

	const outboxes = receivers.map((receiver) => ({
		select: (changes: readonly Change[]) =>
			changes.filter(({ Severity }) => Severity === "failure" || !receiver.wantsOnlyFailures),
		post: createOutbox({
			name: receiver.name,
			async send(content) {
				const failure = await sendMessage(receiver, { Node: node, ...content }, sendOptions);
				recordDelivery({ Receiver: receiver.name, Error: failure?.reason ?? "" });
				return failure;
			},
			onEmpty: save,
			clock,
			logger,
			signal,
		}),
	}));

	/** Returns whether any receiver wants one of the changes. */
	function postToAll(changes: readonly Change[]): boolean {
		for (const { select, post } of outboxes) post(select(changes));
		return outboxes.some(({ select }) => select(changes).length > 0);
	}

	// Agents with the same receivers have the same group ID.
	const group = shortHash(
		receivers
			.map(({ url, wantsOnlyFailures }) => (wantsOnlyFailures ? `failures+${url}` : url))
			.sort()
			.join(),
	);

	const file = await openReportedFile(config.dataDir, logger);
	const tracker = new Tracker(node, file.stored);
	const deployments = new FailedDeployments(createOwnKeysReader(context, datacenter), clock.nowMs());
	let saved = Promise.resolve();
	/**
	 * Whether there are changes that no receiver has processed yet. The file is not updated until then, so that a
	 * restarted agent finds those changes again.
	 */
	let hasUnsent = false;

	function recordDelivery({ Receiver, Error: reason }: NotifyResult): void {
		if (reason === "") failures.delete(Receiver);
		else failures.set(Receiver, `a notification did not reach ${Receiver} of DISCO_NOTIFY: ${reason}`);
	}

	/**
	 * Announces in the gossip tag which problems this agent has reported, counting only delivered messages. While all
	 * receivers are unreachable, it withdraws its claims, so that the other agents report the problems instead.
	 */
	function announce(): void {
		if (failures.size === receivers.length) datacenter.pool?.setTag(notifyTag, "failing");
		else if (!hasUnsent) datacenter.pool?.setTag(notifyTag, formatNotifyTag(group, tracker.claims()));
	}

	function save(): void {
		hasUnsent = false;
		announce();
		const reported = tracker.reported();
		saved = saved.then(() => file.save(reported));
	}

	/** Returns whether the next check is needed even without an event. */
	async function checkForProblems(): Promise<boolean> {
		const status = await computeStatus({
			...chooseReader(context, datacenter),
			permissions: allowAll,
			mayReadAgent: true,
			datacenter: "",
			withRoutes: true,
		});

		if (signal.aborted) return false;

		const members = datacenter.members();
		const leader = members.find(
			({ address, tags }) => hostPort(address, Number(tags["port"])) === status.Overview?.Leader,
		);
		const peers = findPeers(members, node, group, leader?.name);

		const changes = tracker.update(status, peers, clock.monotonicMs(), clock.nowMs());
		if (postToAll(changes)) hasUnsent = true;
		if (hasUnsent) announce();
		else save();
		await saved;

		// Only the first-ranked agent reports failed deployments, but all agents read them, to know which ones are new.
		const failedDeployments = await deployments.readNew(status, signal);
		if (peers.rank === 0) postToAll(failedDeployments);

		return !isSettled(status) || tracker.hasProblems || dependsOnOthers(config, members);
	}

	async function checkPeriodically(): Promise<void> {
		await pause(intervalMs, clock, signal);
		while (!signal.aborted) {
			const hasWork = await checkForProblems().catch((error: unknown) => {
				logger.error(`failed to check for problems: ${errorMessage(error)}`);
				return true;
			});
			if (hasWork) await pause(intervalMs, clock, signal);
			else await activity.waitForTick(intervalMs, signal);
		}
	}

	announce();
	void checkPeriodically();

	opened.push(() => {
		stopped.abort();
		return saved;
	});

	return async () => {
		const results = await sendSample(receivers, node, sendOptions);
		for (const result of results) recordDelivery(result);
		return results;
	};
}

/**
 * Chooses the endpoints and token for reading the status. The leader reads its own state without a token, and so does a
 * server that has no leader. Other agents use the token that `disco status` uses on their machine (the DNS token), or
 * else the agent token.
 */
function chooseReader({ active, tokens }: AgentContext, { server, endpoints, permissions }: OwnDatacenter) {
	if (server !== undefined) {
		const isLeader = server.engine.leadership?.isLeader() !== false;
		if (isLeader || server.cluster.leaderAddress() === "") return { endpoints: server.unguardedEndpoints(), token: "" };
	}

	const token = active.current().config.identity?.tokens.dns || tokens.forAgent() || anonymousToken.secretId;
	return { endpoints, token: permissions === undefined ? "" : token };
}
