import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

interface Target {
	readonly host: string;
	readonly nodeName: string;
	readonly seconds: number;
}

interface LoadResult {
	readonly answered: number;
	readonly refused: number;
}

/** Builds a wrk script for the request in `format`, which may use the request counter `n`. */
const script = (format: string) => `
local n = 0
request = function()
	n = n + 1
	return wrk.format(${format})
end
local threads = {}
setup = function(thread) table.insert(threads, thread) end
refused = 0
response = function(status) if status == 429 or status == 503 then refused = refused + 1 end end
done = function()
	local sum = 0
	for _, thread in ipairs(threads) do sum = sum + thread:get("refused") end
	print("refused " .. sum)
end
`;

const readKey = script('"GET", "/v1/kv/load/" .. n % 6400');
const writeKey = script('"PUT", "/v1/kv/load/" .. n % 6400, nil, string.rep("x", 4000)');
const register = `'{"Name":"s' .. n % 2000 .. '","Port":' .. n % 60000 + 1 .. '}'`;

const http =
	(connections: number, text: string, header = "X-Load: 1") =>
	(target: Target) =>
		wrk(target, connections, text, header);

const loads = {
	none: async ({ seconds }: Target): Promise<LoadResult> => {
		await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
		return { answered: 0, refused: 0 };
	},
	put: http(4_000, writeKey),
	get: http(4_000, readKey),
	/** Each response is 34 MB. */
	lists: http(300, script('"GET", "/v1/kv/load/?recurse&n=" .. n')),
	connections: http(500, readKey, "Connection: close"),
	registrations: http(2_000, script(`"PUT", "/v1/agent/service/register", nil, ${register}`)),
	"client-put": http(4_000, writeKey),
	"client-get": http(4_000, readKey),
	dns: (target: Target) => dnsperf(target, ["-c", "8"]),
	"dns-tcp": (target: Target) => dnsperf(target, ["-m", "tcp", "-c", "500"]),
	gossip: async ({ host, nodeName, seconds }: Target): Promise<LoadResult> => {
		const flood = ["--import", "tsx", "bench/overload/flood.ts", host, nodeName, String(seconds)];
		const { stdout } = await run(process.execPath, flood);
		return { answered: Number(stdout), refused: 0 };
	},
};

export type LoadName = keyof typeof loads;
export const loadNames = Object.keys(loads) as LoadName[];

/**
 * Sends the load, and returns the number of responses and rejections. For gossip, it returns the number of acknowledged
 * probes.
 */
export function runLoad(name: LoadName, target: Target): Promise<LoadResult> {
	return loads[name](target);
}

async function wrk(target: Target, connections: number, text: string, header: string): Promise<LoadResult> {
	return inDir("load.lua", text, async (file) => {
		const length = [`-c${connections}`, `-d${target.seconds}s`, "--timeout", "20s"];
		const { stdout } = await run("wrk", ["-t1", ...length, "-H", header, "-s", file, `http://${target.host}:8500/`]);
		const refused = numberIn(stdout, /refused (\d+)/);
		return { answered: numberIn(stdout, /(\d+) requests in/) - refused, refused };
	});
}

async function dnsperf({ host, seconds }: Target, more: readonly string[]): Promise<LoadResult> {
	const questions = Array.from({ length: 5_000 }, (_, at) => `s${at}.service.consul A\n`).join("");
	return inDir("questions", questions, async (file) => {
		const length = ["-l", String(seconds), "-q", "5000", "-t", "1"];
		const { stdout } = await run("dnsperf", ["-s", host, "-p", "8600", "-d", file, ...length, ...more], {
			maxBuffer: 1024 ** 3,
		});
		const answered = numberIn(stdout, /Queries completed:\s+(\d+)/);
		return { answered, refused: numberIn(stdout, /Queries lost:\s+(\d+)/) };
	});
}

async function inDir<Value>(name: string, text: string, use: (file: string) => Promise<Value>): Promise<Value> {
	const dir = mkdtempSync(join(tmpdir(), "bench-overload-"));
	try {
		writeFileSync(join(dir, name), text);
		return await use(join(dir, name));
	} finally {
		rmSync(dir, { recursive: true, force: true });
	}
}

function numberIn(text: string, pattern: RegExp): number {
	return Number(pattern.exec(text)?.[1] ?? Number.NaN);
}
