/**
 * Compares a route without options with a minimal configuration of the same HAProxy. Needs
 * `npm run tools -- bench`.
 *
 *   npm run bench -- plain-route
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { newDir, register, send, startBalancer, writeCertificate } from "../test/routes/support.ts";
import { discoWords, startDevAgent } from "../test/support/dev-agents.ts";
import { type Background, background, eventually, succeed } from "../test/support/programs.ts";
import { programPath } from "../test/support/tools.ts";
import { type Contender, contenderCpuMs } from "./edge/balancers.ts";
import { comparison } from "./report/cells.ts";
import { report } from "./report/table.ts";
import { measureAlternately } from "./table/rows.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 5);
const requests = 40_000;
const host = "127.32.0.1";
const haproxy = programPath("haproxy-3.2");
const dir = newDir();
const certificates = join(dir.path, "certificates");
const { ca } = writeCertificate(certificates, ["shop.example.com"]);
const running: Pick<Background, "stop">[] = [];

try {
	startHaproxy("application", `bind ${host}:8000\n http-request return content-type text/plain string app`);
	const tls = `ssl crt ${certificates}/site.pem alpn h2,http/1.1`;
	const minimal = startHaproxy("minimal", `bind ${host}:9080\n bind ${host}:9443 ${tls}\n server app ${host}:8000`);
	const agent = await startDevAgent(discoWords, host);
	running.push(agent);
	await register(
		agent.client,
		"shop",
		{ Address: host, Port: 8000 },
		{ route: "shop.example.com,http://shop.example.com" },
	);
	const args = [`-program=${haproxy}`, `-certificates=${certificates}`];
	const balancer = await startBalancer({ host, agent: agent.address, dataDir: join(dir.path, "data"), args });
	running.push(balancer);
	const ours = { name: "disco", httpPort: balancer.httpPort, httpsPort: balancer.httpsPort, pid: balancer.child.pid };
	const peer = { name: "minimal", httpPort: 9080, httpsPort: 9443, pid: minimal.child.pid };
	for (const each of [ours, peer])
		await eventually(
			each.name,
			async () => (await send({ host, ...each }, "https://shop.example.com/", { ca })).status === 200,
		);

	const rows: (readonly string[])[] = [];
	for (const protocol of ["HTTP", "HTTPS", "HTTP/2"]) {
		const rates = await measureAlternately(rounds, { disco: ours, peer }, (each) => perCpuSecond(each, protocol));
		rows.push([protocol, ...comparison("/CPU s", rates.disco, rates.peer)]);
	}
	report({ name: "A plain route", head: ["requests", "disco's route", "minimal configuration", "disco is"], rows });
} finally {
	for (const program of running.toReversed()) await program.stop();
	dir.remove();
}

function startHaproxy(name: string, lines: string): Background {
	const file = join(dir.path, `${name}.cfg`);
	const timeouts = ["connect", "client", "server"].map((each) => ` timeout ${each} 1m\n`).join("");
	writeFileSync(file, `global\n maxconn 1000\nlisten ${name}\n mode http\n${timeouts} ${lines}\n`);
	const program = background(haproxy, ["-db", "-f", file]);
	running.push(program);
	return program;
}

async function perCpuSecond(contender: Contender, protocol: string): Promise<number> {
	const [scheme, port] = protocol === "HTTP" ? ["http", contender.httpPort] : ["https", contender.httpsPort];
	const urls = Array.from({ length: 500 }, (_, at) => `${scheme}://shop.example.com/items/${at}?page=${at % 7}`);
	const options = [`-n${requests}`, "-c32", `--connect-to=${host}:${port}`, ...(protocol === "HTTP/2" ? [] : ["--h1"])];
	const beforeMs = contenderCpuMs(contender);
	const output = await succeed("h2load", [...options, ...urls]);
	if (!output.includes(` ${requests} 2xx`)) throw new Error(`${contender.name} has failed requests:\n${output}`);
	return (1_000 * requests) / (contenderCpuMs(contender) - beforeMs);
}
