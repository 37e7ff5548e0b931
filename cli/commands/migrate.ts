import { mkdtemp, open, rm, unlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { type Client, isHttpStatus } from "../../client/index.ts";
import { ByteQueue } from "../../lib/collections/byte-queue.ts";
import { DiscoError } from "../../lib/errors.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { outputWidth } from "../../lib/terminal/wrap.ts";
import { warning } from "../../status/text/finding.ts";
import { formatFindings } from "../../status/text/report.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../command.ts";
import { clientFlags, withClient } from "../input/client-flags.ts";
import { findCertificateObstacles } from "./migrate/certificates.ts";
import { findReachableServers } from "./migrate/freeze.ts";
import { findObstacles, type OmittedRecords, unreachableServerWarnings } from "./migrate/obstacles.ts";
import { productName, readSide, type Side, syncMembers } from "./migrate/side.ts";
import { runMigration } from "./migrate/steps.ts";
import { portState } from "./port-state.ts";
import { countLeftOutRecords, findUnusableRecords, type UnusableRecord } from "./snapshot/left-out.ts";
import { readSnapshot } from "./snapshot/read-snapshot.ts";

export const migrate = simpleCommand({
	usage: "-from=ADDRESS [options]",
	about: `Move a datacenter from Consul's servers to disco's, or back, while the other agents keep running. Without -run, the command only checks
whether the migration can begin, and prints its steps. -from is the HTTP address of the old servers' leader. The connection options must point to one of the new servers.`,
	examples: [
		"disco migrate -from=10.0.0.1:8500",
		"disco migrate -from=10.0.0.1:8500 -run -stop='ssh \"$ADDRESS\" sudo systemctl stop consul'",
	],
	flags: {
		from: { kind: "string", usage: "HTTP address of the old servers' leader", placeholder: "address" },
		"from-token": {
			kind: "string",
			usage: "ACL token for the old servers (default: the value of -token)",
			placeholder: "token",
		},
		"from-token-file": {
			kind: "string",
			usage: "File that contains the ACL token for the old servers; keeps the token out of the process list",
			placeholder: "path",
		},
		run: { kind: "bool", usage: "Move the datacenter" },
		"trusts-both": {
			kind: "bool",
			usage: "Accept a different CA for the new servers' certificates; all agents must trust both CAs",
		},
		"writes-paused": {
			kind: "bool",
			usage: "Confirm that no program writes during the migration; needed if there is only one old server",
		},
		stop: {
			kind: "string",
			usage:
				"Command that stops an old server, whose name and address are in $NODE and $ADDRESS (default: you are asked to stop each server). The command must not prompt for a password",
			placeholder: "command",
		},
		file: {
			kind: "string",
			usage: "File for the state of the old servers (default: migrated-DATACENTER-TIME.snap)",
			placeholder: "path",
		},
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 0, 0, "options only");
		const { from: address, stop, file } = values;
		if (address === undefined)
			throw new DiscoError("ARGUMENT_INVALID", "-from is missing; specify the HTTP address of the old servers' leader");

		// Three clients are needed. `fromClient` talks to the old servers, and `toClient` to the new ones. `movedClient`
		// talks to the new servers with the old servers' token, which is the valid one once the state has been copied.
		const oldTokenValues = withFromToken(values);
		return withClient({ ...oldTokenValues, "http-addr": address }, io, (fromClient) =>
			withClient(oldTokenValues, io, (movedClient) =>
				withClient(values, io, async (toClient) => {
					await syncMembers(fromClient);
					const [from, to] = await Promise.all([
						readSide(fromClient, address),
						readSide(toClient, values["http-addr"] ?? "the agent"),
					]);
					await assertMayRestore(toClient);

					// Check whether the migration can begin.
					const oldFollowers = from.servers.filter(({ Node }) => Node !== from.node);
					const { leftOut, unusable } = await findLosses(fromClient, { from, to });
					const findings = [
						...findObstacles(from, to, leftOut, {
							areWritesPaused: values["writes-paused"] === true,
							isPlan: values.run !== true,
						}),
						...unusable.map(({ code, text, advice }) => warning(code, text, advice)),
						...unreachableServerWarnings(oldFollowers, await findReachableServers({ portState }, oldFollowers)),
					];
					const trust = { nowMs: nodeClock.nowMs(), trustsBoth: values["trusts-both"] === true };
					for await (const finding of findCertificateObstacles(from, to, trust)) findings.push(finding);

					io.stdout(formatFindings(findings, outputWidth(io)));
					if (findings.some(({ severity }) => severity === "critical")) return 1;

					if (values.run !== true) {
						io.stdout(formatPlan(from, to));
						return 0;
					}

					// A compact timestamp, such as 20261224T030055.
					const time = new Date(nodeClock.nowMs()).toISOString().replaceAll(/[-:]|\..*/g, "");
					await withNewFile(resolve(file ?? `migrated-${from.datacenter}-${time}.snap`), io, (keep) =>
						runMigration({
							from,
							to,
							fromClient,
							toClient,
							movedClient,
							keep,
							stopCommand: stop,
							clock: nodeClock,
							portState,
							print: io.stdout,
							environment: definedVariables(io),
						}),
					);
					io.stdout(formatCompletion(to));
					return 0;
				}),
			),
		);
	},
});

/**
 * Fails if the token may not restore snapshots. Without this check, the migration would fail only after it has stopped
 * all writes. The permission is tested by saving a snapshot, which requires the same one.
 */
async function assertMayRestore(client: Client): Promise<void> {
	try {
		(await client.snapshot.save({ stale: true })).cancel();
	} catch (error) {
		// Ignore other errors: Consul's servers cannot save a snapshot in their first seconds, but they can restore one.
		if (isHttpStatus(error, 403)) throw error;
	}
}

type TokenFlag = "token" | "token-file" | "from-token" | "from-token-file";
type Tokens = { readonly [Name in TokenFlag]?: string };

/** Returns the options with -token and -token-file replaced by the token for the old servers, if one was specified. */
export function withFromToken<Values extends Tokens>(values: Values): Omit<Values, TokenFlag> & Tokens {
	const {
		token,
		"token-file": tokenFile,
		"from-token": fromToken,
		"from-token-file": fromFile,
		...otherValues
	} = values;
	if (fromFile !== undefined) return { ...otherValues, "token-file": fromFile };
	if (fromToken !== undefined) return { ...otherValues, token: fromToken };
	return values;
}

/**
 * Creates the snapshot file, and calls `use` with a function that writes it. The file is created before any server is
 * stopped, so that a full disk or a missing permission is detected in time. It is removed if nothing was written. An
 * existing file is never overwritten, because it may be the only copy of an earlier state.
 */
export async function withNewFile(
	path: string,
	io: CommandIo,
	use: (keep: (content: Uint8Array) => Promise<void>) => Promise<void>,
): Promise<void> {
	const handle = await open(path, "wx", 0o600).catch((error: unknown) => {
		throw new DiscoError(
			"FILE_UNWRITABLE",
			`${path} cannot be written: ${describeFileError(error)}; choose another path with -file`,
		);
	});

	let isWritten = false;
	try {
		await use(async (content) => {
			await handle.writeFile(content);
			isWritten = true;
			io.stdout(`The state of the old servers is in ${path}.\n`);
		});
	} finally {
		await handle.close();
		if (!isWritten) await unlink(path);
	}
}

/** Saves a snapshot of the old servers to find the data that the new servers would drop or could not use. */
async function findLosses(
	client: Client,
	{ from, to }: { readonly from: Side; readonly to: Side },
): Promise<{ readonly leftOut: OmittedRecords; readonly unusable: readonly UnusableRecord[] }> {
	const isForConsul = !from.isConsul && to.isConsul;
	const response = await client.snapshot.save({ stale: true, ...(isForConsul ? { format: "consul" } : {}) });
	const chunks = new ByteQueue();
	for await (const chunk of response.body) chunks.push(chunk);

	// When disco exports a snapshot for Consul, this header lists what it left out, as `KIND=COUNT,...`.
	const leftOutHeader = response.headers["x-disco-left-out"];
	if (typeof leftOutHeader === "string" || to.isConsul) {
		const leftOut = typeof leftOutHeader === "string" ? parseLeftOutHeader(leftOutHeader) : new Map<string, number>();
		return { leftOut, unusable: [] };
	}

	// The new servers run disco, so read the snapshot to find the records that disco would drop or could not use.
	const dir = await mkdtemp(join(tmpdir(), "disco-migrate-"));
	try {
		const file = join(dir, "state.snap");
		await writeFile(file, chunks.takeAll(), { mode: 0o600 });
		const { state } = await readSnapshot(file);
		return { leftOut: countLeftOutRecords(state), unusable: findUnusableRecords(state) };
	} finally {
		await rm(dir, { recursive: true, force: true });
	}
}

function parseLeftOutHeader(header: string): OmittedRecords {
	const pairs = header.split(",").map((each) => each.split("="));
	return new Map(pairs.map(([kind = "", count]) => [kind, Number(count)]));
}

function definedVariables({ env }: CommandIo): Readonly<Record<string, string>> {
	return Object.fromEntries(
		Object.entries(env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])),
	);
}

function formatPlan(from: Side, to: Side): string {
	const oldFollowers = from.servers.filter(({ Node }) => Node !== from.node).map(({ Node }) => Node);
	const agents = from.clients.length === 1 ? "the other agent" : `the ${from.clients.length} other agents`;
	const steps = [
		`Copy the state of ${from.node} to the new servers (${to.servers.map(({ Node }) => Node).join(", ")}) while everything keeps running.`,
		...(oldFollowers.length === 0
			? []
			: [
					`Stop ${productName(from)} on ${oldFollowers.join(" and ")}. From here on, writes fail; reads and DNS continue.`,
				]),
		`Copy the state of ${from.node} again.`,
		...(from.clients.length === 0 ? [] : [`Connect ${agents} to the new servers, which accept writes from then on.`]),
		`Stop ${productName(from)} on ${from.node}. Until then, writes that other agents send there wait or fail.`,
	];

	const lines = steps.map((step, at) => `  ${at + 1}. ${step}\n`);
	return `The migration can begin. Add -run to perform these steps:\n${lines.join("")}`;
}

function formatCompletion(to: Side): string {
	return `Done: the datacenter uses the new servers. Keep the data directories of the old ones until you are sure that everything works.
Point retry_join on the other agents to the new servers: ${to.joinAddresses.join(", ")}
`;
}
