import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { type Client, type ClusterStageReport, isHttpStatus, readProfile } from "../../../client/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { formatColumns } from "../../../lib/terminal/columns.ts";
import { type ClusterStage, clusterStages } from "../../../protocol/api/index.ts";
import { notSecureClusterText } from "../../../protocol/api/matched-texts.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { readDataArgument } from "../../input/data-argument.ts";
import { formatFlags, jsonText, wantsJson } from "../../output/format.ts";
import { writeProfile } from "../profile.ts";
import { describeRecentDenials } from "./recent-denials.ts";

/** How long the command waits for the agents to switch to a new stage, which they do automatically. */
const stageChangeMsMax = 60_000;
const pauseMs = 500;
const pemBytesMax = 1024 * 1024;

const stageDescriptions: Readonly<Record<ClusterStage, string>> = {
	offered: "The cluster has a CA, keys and tokens. Nothing is required yet. The other servers join now.",
	joined: "Agents accept TLS and encrypted gossip, but still send everything as before. The client agents join now.",
	used: "Agents encrypt everything that they send, but still accept unencrypted traffic.",
	required: "Agents accept only encrypted traffic.",
	counted:
		"Access control is on, but denies only requests about access control itself. It counts the other requests that it would deny; run disco acl suggest to get policies that allow them.",
	enforced: "Access control denies by default. The cluster is secure.",
};

export const secure = simpleCommand({
	usage: "[options]",
	about: `Make an open cluster secure, in six stages and without a restart. The first call creates the cluster's CA, and has to run on the
leader. Later calls print the current stage, and which agents are not ready for the next one.`,
	examples: ["disco cluster secure", "disco cluster secure -next", "disco cluster secure -back"],
	flags: {
		next: { kind: "bool", usage: "Begin the next stage, if all agents are ready for it" },
		back: { kind: "bool", usage: "Go back to the previous stage" },
		force: {
			kind: "bool",
			usage:
				"Begin the next stage even if agents are not ready, requests would be denied, or counting has only just begun",
		},
		...formatFlags,
		...clientFlags,
		"ca-file": {
			kind: "string",
			usage:
				"With -ca-key-file: the existing CA that issued the agents' certificates. Otherwise: CA certificates to trust",
			placeholder: "path",
		},
		"ca-key-file": { kind: "string", usage: "Private key of the CA to keep", placeholder: "path" },
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { next = false, back = false, force = false } = values;
		if (next && back) throw new DiscoError("ARGUMENT_INVALID", "-next and -back cannot be combined");

		const report = await withClient(values, io, async (client) => {
			// Without -next or -back, report the current stage, or begin the first one.
			if (!next && !back) return (await readStage(client)) ?? beginSecuring(client, values, io);
			if (next && !force) {
				await waitUntilSettled(client);
				await requireNoRecentDenials(client);
			}

			await client.membership.changeStage({ Direction: next ? "next" : "back", Force: force });
			return waitUntilSettled(client);
		});
		io.stdout(wantsJson(values.format) ? jsonText(report) : formatReport(report));
		return 0;
	},
});

/** Returns the current stage, or undefined if the cluster has no CA. */
async function readStage({ membership }: Client): Promise<ClusterStageReport | undefined> {
	try {
		return await membership.stage();
	} catch (error) {
		if (isHttpStatus(error, 404) && error.body.includes(notSecureClusterText)) return undefined;
		throw error;
	}
}

/** Creates the CA, and saves the management token in the user's profile. */
async function beginSecuring(
	client: Client,
	flagValues: { readonly "ca-file"?: string; readonly "ca-key-file"?: string; readonly "http-addr"?: string },
	io: CommandIo,
): Promise<ClusterStageReport> {
	const { "ca-file": caFile, "ca-key-file": keyFile } = flagValues;
	const readPem = async (path: string) =>
		(await readDataArgument(`@${path}`, io, { maxBytes: pemBytesMax })).toString();
	if (keyFile !== undefined && caFile === undefined)
		throw new DiscoError("ARGUMENT_INVALID", "-ca-file is missing; -ca-key-file also needs the CA's certificate");

	const ca =
		keyFile === undefined || caFile === undefined
			? {}
			: { Authority: await readPem(caFile), AuthorityKey: await readPem(keyFile) };

	const token = randomUUID();
	const previous = readProfile(io.env);
	// Save the token first: if the command is killed or gets no response, the CA may already exist, and there is no other
	// copy of the token.
	const path = await writeProfile(io.env, { address: agentAddress(flagValues, io), token });

	try {
		await client.membership.secure({ ManagementToken: token, ...ca });
	} catch (error) {
		// Restore the previous profile only after a definite rejection. After any other error, the CA may still get stored,
		// and the new token would then be needed.
		const isRejected = isHttpStatus(error, 409) || isHttpStatus(error, 400) || isHttpStatus(error, 403);
		if (isRejected && previous !== undefined) await writeProfile(io.env, previous);
		else if (isRejected) await rm(path, { force: true });
		throw error;
	}

	io.stderr(`The management token is in ${path}.\n`);
	return client.membership.stage({ token });
}

function agentAddress(flagValues: { readonly "http-addr"?: string }, { env }: CommandIo): string {
	return flagValues["http-addr"] ?? env["CONSUL_HTTP_ADDR"] ?? "127.0.0.1:8500";
}

/** Fails if access control would deny requests that programs are still making. */
async function requireNoRecentDenials({ membership, acl }: Client): Promise<void> {
	if ((await membership.stage()).Stage !== "counted") return;
	const lines = describeRecentDenials(await acl.uses(), (await acl.tokens()).value);
	if (lines.length === 0) return;

	throw new DiscoError(
		"STAGE_REFUSED",
		`access control would deny requests that programs still make:
  ${lines.join("\n  ")}
Run disco acl suggest to get policies that allow them. The next stage can begin once the tokens have these policies, or after 6 minutes without such a request; use -force to begin it now`,
	);
}

/** Waits for the agents that are still moving to the current stage. */
async function waitUntilSettled({ membership }: Client): Promise<ClusterStageReport> {
	const deadlineMs = nodeClock.monotonicMs() + stageChangeMsMax;
	for (;;) {
		const report = await membership.stage();
		if (!report.Agents.some(({ Moving }) => Moving) || nodeClock.monotonicMs() > deadlineMs) return report;
		await pause(pauseMs, nodeClock);
	}
}

function formatReport({ Stage: stage, Agents: agents }: ClusterStageReport): string {
	const head = `Stage ${clusterStages.indexOf(stage) + 1} of ${clusterStages.length}, ${stage}: ${stageDescriptions[stage]}\n`;
	const unready = agents.filter(({ Lacks: reason }) => reason !== "");

	if (unready.length > 0) {
		const rows = unready.map(({ Node: node, Lacks: reason }) => [node, reason]);
		return `${head}\nNot ready for the next stage:\n${formatColumns([["Node", "Reason"], ...rows])}`;
	}
	if (stage === "counted")
		return `${head}Wait at least 6 minutes while requests are counted, then run: disco cluster secure -next\n`;
	return stage === "enforced" ? head : `${head}All agents are ready. To continue, run: disco cluster secure -next\n`;
}
