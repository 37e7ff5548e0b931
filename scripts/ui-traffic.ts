// Sample data for the charts in the pictures of the web UI. The scene's balancers only announce routes, so they have no
// history.
import type { RequestLog, TrafficHistory, TrafficReport, TrafficSeries } from "../protocol/api/index.ts";

const minuteMs = 60_000;
const minutes = Array.from({ length: 60 }, (_, minute) => minute);
const apiRequestsPerSecond = 640;
const apiInstanceNumbers = [1, 2, 3, 4, 5, 6];

export const emptyRequestLog: RequestLog = {
	Requests: [],
	Cursor: "",
	HasGap: false,
	Balancers: [{ Node: "fra-1", Logs: true, Bans: true, TrustedProxies: [] }],
	Silent: [],
};

/** Returns an hour of traffic for each route. */
export function sampleTraffic(addresses: readonly string[]): TrafficReport {
	const routes = addresses.map((address) => ({ Address: address, Service: "", History: sampleHistory(address) }));
	return { Balancers: [{ Node: "fra-1", Routes: routes }], Silent: [] };
}

function sampleHistory(address: string): TrafficHistory {
	const endMs = Math.floor(Date.now() / minuteMs) * minuteMs;
	const total = sampleSeries(address);

	return {
		StartMs: endMs - minutes.length * minuteMs,
		EndMs: endMs,
		StepMs: minuteMs,
		Total: total,
		Instances: address === "api.example.com" ? apiInstances(total) : [],
		Marks: [],
	};
}

/** All routes get the rate of the API, because the others appear only as sparklines, which have no scale. */
function sampleSeries(address: string): TrafficSeries {
	const wave = (mean: number, phase: number) =>
		minutes.map((minute) => {
			const variation = 0.08 * Math.sin(minute / 7 + phase) + 0.02 * Math.sin(minute * phase);
			return Math.round(mean * (1 + variation));
		});

	return {
		Requests: wave(apiRequestsPerSecond * 60, address.length),
		Errors: minutes.map(() => 0),
		ClientErrors: wave(140, 2),
		MeanMs: wave(32, 4),
		Open: wave(24, 5),
	};
}

/** Divides the total among the API's instances. */
function apiInstances(total: TrafficSeries): TrafficHistory["Instances"] {
	const divide = (values: readonly number[]) => values.map((value) => value / apiInstanceNumbers.length);

	return apiInstanceNumbers.map((number) => {
		const series = {
			Requests: divide(total.Requests),
			Errors: total.Errors,
			ClientErrors: divide(total.ClientErrors),
			MeanMs: total.MeanMs.map((ms) => ms + 2 * number - 7),
			Open: divide(total.Open),
		};
		return { Name: `api-${number}@fra-${number <= 3 ? 1 : 2}`, Series: series };
	});
}
