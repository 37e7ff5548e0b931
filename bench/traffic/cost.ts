/**
 * Measures the CPU time that the outlier ejection directives add to a successful request. Needs h2load (Debian's
 * nghttp2-client).
 *
 *   node --import tsx bench/traffic/cost.ts
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { newDir, register, send, startBalancer } from "../../test/routes/support.ts";
import { discoWords, startDevAgent } from "../../test/support/dev-agents.ts";
import { type Background, background, eventually, succeed } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { cpuMs } from "../process-figures.ts";
import { formatSpread, spread } from "../statistics.ts";
import { host } from "./scenarios.ts";

const rounds = 7;
const requests = 15_000;
const route = "http://shop.test/";
const haproxy = programPath("haproxy-3.2");
const directory = newDir();
const running: Pick<Background, "stop">[] = [];

try {
	await startHaproxy(
		8000,
		`global\n maxconn 1000\nlisten app\n mode http\n bind ${host}:8080\n http-request return status 200\n`,
	);
	const rendered = await renderConfiguration();
	const withLines = await startHaproxy(8081, rendered);
	const withoutLines = await startHaproxy(8082, rendered.replaceAll(/^\thttp-response .*txn\.open.*\n/gm, ""));

	const ratios: number[] = [];
	for (let round = 0; round < rounds; round++) {
		// Both run at the same time, so that other load on the machine affects them alike.
		const [withMs, withoutMs] = await Promise.all([withLines(), withoutLines()]);
		ratios.push((1_000 * withMs) / withoutMs);
	}
	console.log(`CPU time, if that without the lines is 1,000: ${formatSpread(spread(ratios))}`);
} finally {
	for (const program of running.toReversed()) await program.stop();
	directory.remove();
}

/** Returns the balancer's configuration for a route with three instances. */
async function renderConfiguration(): Promise<string> {
	const agent = await startDevAgent(discoWords, host);
	running.push(agent);
	for (const id of ["a", "b", "c"])
		await register(agent.client, `shop/${id}`, { Address: host, Port: 8000 }, { route });

	const dataDir = join(directory.path, "data");
	const balancer = await startBalancer({
		host,
		httpPort: 8080,
		agent: agent.address,
		dataDir,
		args: [`-program=${haproxy}`],
	});
	await balancer.until(route, 200).finally(() => balancer.stop());
	return readFileSync(join(dataDir, "run/haproxy.cfg"), "utf8");
}

/** Returns a function that sends the requests of one round, and returns HAProxy's CPU time for them. */
async function startHaproxy(port: number, configuration: string): Promise<() => Promise<number>> {
	const file = join(directory.path, `${port}.cfg`);
	writeFileSync(file, configuration.replace(":8080", `:${port}`));
	const program = background(haproxy, ["-db", "-f", file]);
	running.push(program);
	await eventually(
		"HAProxy",
		async () => (await send({ host, httpPort: port, httpsPort: 0 }, route, {})).status === 200,
	);

	return async () => {
		const beforeMs = cpuMs(program.child.pid ?? 0);
		const output = await succeed("h2load", [`-n${requests}`, "-c32", "--h1", `--connect-to=${host}:${port}`, route]);
		if (!output.includes(` ${requests} 2xx`)) throw new Error(`requests have failed:\n${output}`);
		return cpuMs(program.child.pid ?? 0) - beforeMs;
	};
}
