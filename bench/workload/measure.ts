import { constants } from "node:os";
import { runScript } from "../load.ts";
import { cpuMs } from "../process-figures.ts";
import type { Sample } from "../table/rows.ts";
import { type Target, whileCatalogChanges } from "./data.ts";
import type { Requests } from "./requests.ts";
import type { SetUp } from "./set-ups.ts";

const connections = 16;

/** How many of a measurement's requests are verified afterwards. */
const checkedCount = 20;

/**
 * Returns a function that runs wrk for a few seconds while the catalog changes. Each call continues with the next
 * request number. It fails if a request fails, if the responses are too short to contain the data, or if a sampled
 * request has the wrong result.
 */
export function createMeasurer(
	requests: Requests,
	{ processes }: SetUp,
	target: Target,
): (seconds: number) => Promise<Sample> {
	const usedMs = () => processes.reduce((sum, { pid }) => sum + cpuMs(pid), 0);
	let next = 0;
	return async (seconds) => {
		await requests.prepare?.(target);

		const first = next;
		const beforeMs = usedMs();
		const output = await whileCatalogChanges(target, () =>
			runScript(target.host, script(requests, target, first), connections, seconds),
		);
		const processorMs = usedMs() - beforeMs;
		const { answers, bytes, failures, durationUs, p99Us } = JSON.parse(/^\{.*/m.exec(output)?.[0] ?? output) as Summary;
		// wrk builds one request that it never sends, and the last request on each connection gets no response.
		next += answers + connections + 1;
		const failure = (problem: string) => new Error(`${requests.label} at ${target.host}: ${problem}`);
		if (failures > 0 || answers <= connections) throw failure(`${answers} answers and ${failures} failures`);
		if (bytes / answers < requests.answerBytesMin) throw failure(`an answer has only ${bytes / answers} bytes`);
		for (let at = 0; at < checkedCount; at++) {
			const n = first + 1 + Math.floor((at * (answers - connections)) / checkedCount);
			if (!(await requests.isReal(target, n))) throw failure(`request ${n} has the wrong result`);
		}
		return { value: (answers * 1e6) / durationUs, processorMs: processorMs / answers, p99Ms: p99Us / 1_000 };
	};
}

interface Summary {
	readonly answers: number;
	readonly bytes: number;
	readonly failures: number;
	readonly durationUs: number;
	readonly p99Us: number;
}

/** The script concatenates each request itself, because `wrk.format` would take CPU time from the agents. */
function script({ lua, countMax }: Requests, { host, token, size }: Target, first: number): string {
	return String.raw`
local function make(n)
	${lua(size)}
end
-- wrk has no limit for the number of requests, but it prints its summary at SIGINT.
local function finish()
	local ffi = require("ffi")
	ffi.cdef("int getpid(void); int kill(int, int);")
	wrk.thread:stop()
	ffi.C.kill(ffi.C.getpid(), ${constants.signals.SIGINT})
end
local n = ${first} - 1
local last = n + ${countMax?.(size) ?? "math.huge"} - ${connections}
local headers = " HTTP/1.1\r\nHost: ${host}:8500\r\nX-Consul-Token: ${token}\r\n"
request = function()
	n = n + 1
	if n == last then finish() end
	local method, path, body = make(n)
	if body == nil then return method .. " " .. path .. headers .. "\r\n" end
	return method .. " " .. path .. headers .. "Content-Length: " .. #body .. "\r\n\r\n" .. body
end
done = function(summary, latency)
	local errors = summary.errors
	local failures = errors.connect + errors.read + errors.write + errors.status + errors.timeout
	local format = '{"answers":%d,"bytes":%d,"failures":%d,"durationUs":%d,"p99Us":%d}'
	print(string.format(format, summary.requests, summary.bytes, failures, summary.duration, latency:percentile(99)))
end
`;
}
