import { expect, it } from "vitest";
import { parseCounters } from "../../template/haproxy/index.ts";
import { ServerMeter } from "./server-meter.ts";

function row(cells: Record<string, number | string>, server = "web.1") {
	const [counters] = parseCounters(
		`# pxname,svname,${Object.keys(cells).join()}\nroute_1,${server},${Object.values(cells).join()}`,
	);
	return counters ?? expect.unreachable();
}

it("recovers the recent response time from HAProxy's moving average", () => {
	const meter = new ServerMeter();
	let [count, averageMs] = [5_000, 20];
	function meanOfHundred(timeMs: number): number {
		for (const last = count + 100; count < last; count++) averageMs += (timeMs - averageMs) / 1_024;
		const { counts } = meter.addReading(
			row({ stot: count, hrsp_2xx: count, rtime: Math.round(averageMs), rtime_max: 1_100 }),
		);
		return counts.ResponseMs / counts.Responses;
	}

	for (const timeMs of [20, 20, 1_000, 1_000, 20, 20])
		expect(Math.abs(meanOfHundred(timeMs) - timeMs)).toBeLessThan(30);
});

it("counts neither WebSockets nor retried connections as waiting", () => {
	const { counts } = new ServerMeter().addReading(
		row({ last_chk: '"a, b"', stot: 15, scur: 12, hrsp_1xx: 10, wredis: 3 }),
	);
	expect(counts).toMatchObject({ Requests: 12, Open: 12, Waiting: 2, Broken: 0 });
});

it("counts a request with interim responses once", () => {
	const meter = new ServerMeter();
	const responses = (cells: Record<string, number>) => meter.addReading(row({ stot: 10, ...cells })).counts.Responses;

	expect(responses({ scur: 4, hrsp_1xx: 20, hrsp_5xx: 6 }) + responses({ hrsp_1xx: 20, hrsp_5xx: 10 })).toBe(10);
});

it.each([
	["resets that HAProxy counts twice", { eresp: 20 }, 10],
	["time-outs", { eresp: 10 }, 10],
	["refused uploads", { hrsp_4xx: 10, eresp: 10, srv_abrt: 15 }, 0],
	["WebSockets that end with a reset", { hrsp_1xx: 10, eresp: 10, srv_abrt: 10 }, 0],
])("counts ten %s", (_, cells, broken) => {
	expect(new ServerMeter().addReading(row({ stot: 10, hrsp_5xx: 0, ...cells })).counts.Broken).toBe(broken);
});
