/**
 * Sends ten times the load that a server can handle, and prints the effect on a light client and on the cluster. Three
 * servers and a client agent run in their own network namespace (needs root, wrk and dnsperf). Each load ends by
 * itself.
 *
 *   npm run bench -- overload               all loads; BENCH_SECONDS=10 is the length of each
 *   npm run bench -- overload dns put    only these
 */
import { spawnSync } from "node:child_process";
import { type Agent, startCluster } from "./cluster-processes.ts";
import { type LoadName, loadNames, runLoad } from "./overload/loads.ts";
import { startWitness, type WitnessReport } from "./overload/witness.ts";
import { residentMb } from "./process-figures.ts";

const seconds = Number(process.env["BENCH_SECONDS"] ?? 10);
const network = "127.0.156";
/** Time after a load within which everything should be back to normal. */
const recoveryMs = 5_000;
/** Length of the last measurement. */
const afterMs = 2_000;
/** Matches the log lines that show that the load disturbed the cluster. */
const disturbancePattern = /EventMemberFailed|election|lost leadership|leadership lost/i;

const insideVariable = "DISCO_OVERLOAD_INSIDE";
if (process.env[insideVariable] === undefined) {
	const inside = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", process.execPath, ...process.execArgv];
	const { status } = spawnSync("unshare", [...inside, ...process.argv.slice(1)], {
		env: { ...process.env, [insideVariable]: "1" },
		stdio: "inherit",
	});
	process.exit(status ?? 1);
}

const chosen = process.argv.slice(2);
const unknown = chosen.find((name) => !loadNames.includes(name as LoadName));
if (unknown !== undefined) {
	console.error(`overload: no load "${unknown}"; choose from ${loadNames.join(", ")}`);
	process.exit(2);
}
const cluster = await startCluster("disco", 1, { network, logLevel: "info" });
try {
	console.log(
		"| load | answered per second | refused per second | a modest client: median, slowest | its failures | its DNS | memory | 5 s later: slowest | failed members, elections |",
	);
	console.log("|---|---|---|---|---|---|---|---|---|");
	for (const name of chosen.length === 0 ? loadNames : (chosen as LoadName[])) console.log(await measure(name));
} finally {
	await cluster.close();
}
process.exit();

async function measure(name: LoadName): Promise<string> {
	const target = name.startsWith("client-") ? cluster.client : await cluster.leader();
	const logged = cluster.logs().length;
	const witness = startWitness(target.host, `${network}.100`);
	const memory = watchMemory(target);
	const { answered, refused } = await runLoad(name, { host: target.host, nodeName: nodeName(target), seconds });
	const during = witness.report();

	await pause(recoveryMs);
	witness.report();
	await pause(afterMs);

	const after = witness.report();
	witness.stop();
	const noticed = cluster
		.logs()
		.slice(logged)
		.split("\n")
		.filter((line) => disturbancePattern.test(line)).length;
	const cells = [
		name,
		...[answered, refused].map((count) => Math.round(count / seconds).toLocaleString("en")),
		`${milliseconds(during, 0.5)}, ${milliseconds(during, 1)}`,
		failures(during),
		`${during.dnsAnswered} of ${during.dnsAsked}`,
		`${memory().toFixed(0)} MB`,
		`${milliseconds(after, 1)}${after.times.length === 0 ? failures(after) : ""}`,
		noticed,
	];

	return `| ${cells.join(" | ")} |`;
}

/** The names that `startCluster` gives to its agents. */
function nodeName(agent: Agent): string {
	return `n${[...cluster.servers, cluster.client].indexOf(agent)}`;
}

/** Returns a function that stops watching and returns the largest resident memory. */
function watchMemory(agent: Agent): () => number {
	let largest = 0;
	const timer = setInterval(() => {
		largest = Math.max(largest, residentMb(agent.process.pid));
	}, 100);
	return () => {
		clearInterval(timer);
		return largest;
	};
}

function milliseconds({ times }: WitnessReport, part: number): string {
	const found = times[Math.floor((times.length - 1) * part)];
	return found === undefined ? "no answer" : `${found.toFixed(0)} ms`;
}

function failures({ failures: found }: WitnessReport): string {
	return (
		Object.entries(found)
			.map(([reason, count]) => `${count} ${reason}`)
			.join(", ") || "0"
	);
}

function pause(ms: number): Promise<void> {
	return new Promise((resolve) => setTimeout(resolve, ms));
}
