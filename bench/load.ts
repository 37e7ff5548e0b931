import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

/**
 * Returns the number of GET requests per second that wrk measures. With `pauseMs`, each connection pauses between
 * requests. Fails if a response is not 2xx or 3xx.
 */
export async function getsPerSecond(
	host: string,
	path: string,
	durationS: number,
	{ token = "", connections = 32, pauseMs = 0 } = {},
): Promise<number> {
	const header = token === "" ? [] : ["-H", `X-Consul-Token: ${token}`];
	const args = ["-t1", `-c${connections}`, `-d${durationS}s`, ...header];
	const url = `http://${host}:8500${path}`;
	// Randomize the pauses, so that the connections do not send in lockstep.
	const pauses = `delay = function() return math.random(0, ${2 * pauseMs}) end`;
	const { stdout } = await (pauseMs === 0
		? run("wrk", [...args, url])
		: withFile(pauses, (script) => run("wrk", [...args, "-s", script, url])));
	if (/Non-2xx/.test(stdout)) throw new Error(`${host}${path}: ${/Non-2xx.*/.exec(stdout)?.[0]}`);
	return Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1] ?? Number.NaN);
}

/**
 * Returns the number of PUT requests per second, each with 100 bytes, sent over `clients` keep-alive connections to
 * 6,400 keys. Uses wrk, because a Node client needs as much CPU time as the servers. Fails if a response is not 2xx.
 */
export async function putsPerSecond(host: string, clients: number, durationS: number): Promise<number> {
	const stdout = await runScript(host, putScript, clients, durationS);
	if (/Non-2xx/.test(stdout)) throw new Error(`PUT ${host}: ${/Non-2xx.*/.exec(stdout)?.[0]}`);
	return Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1] ?? Number.NaN);
}

/** Runs wrk with a Lua script that makes the requests, and returns its output. */
export async function runScript(host: string, lua: string, connections: number, durationS: number): Promise<string> {
	const load = ["-t1", `-c${connections}`, `-d${durationS}s`, "--timeout=10s"];
	const { stdout } = await withFile(lua, (script) => run("wrk", [...load, "-s", script, `http://${host}:8500/`]));
	return stdout;
}

const putScript = `
local n = 0
local body = string.rep("x", 100)
request = function()
	n = n + 1
	return wrk.format("PUT", "/v1/kv/bench/" .. (n % 6400), nil, body)
end
`;

/**
 * Returns the number of DNS answers per second that dnsperf measures with 8 clients, which send at most `rate` queries
 * per second. Fails if more than one in a thousand was lost.
 */
export async function questionsPerSecond(
	host: string,
	question: string,
	durationS: number,
	rate?: number,
): Promise<number> {
	const load = ["-c", "8", "-q", "50", "-l", String(durationS), ...(rate === undefined ? [] : ["-Q", String(rate)])];
	const { stdout } = await withFile(`${question}\n`, (file) =>
		run("dnsperf", ["-s", host, "-p", "8600", "-d", file, ...load]),
	);
	const lost = Number(/Queries lost:\s+(\d+)/.exec(stdout)?.[1] ?? 0);
	const sent = Number(/Queries sent:\s+(\d+)/.exec(stdout)?.[1] ?? 0);
	const good = Number(/NOERROR (\d+)/.exec(stdout)?.[1] ?? 0);
	if (lost > sent / 1000 || good < sent * 0.99)
		throw new Error(`${host} ${question}: of ${sent} sent ${lost} lost, ${good} good`);
	return Number(/Queries per second:\s+([\d.]+)/.exec(stdout)?.[1] ?? Number.NaN);
}

/** Calls `use` with the path of a temporary file that contains the text. */
async function withFile<Result>(text: string, use: (path: string) => Promise<Result>): Promise<Result> {
	const dir = mkdtempSync(join(tmpdir(), "bench-load-"));
	try {
		const path = join(dir, "input");
		writeFileSync(path, text);
		return await use(path);
	} finally {
		rmSync(dir, { recursive: true, force: true });
	}
}
