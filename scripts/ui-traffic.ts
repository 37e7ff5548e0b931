// Sample data for the charts and the request log in the pictures of the web UI. The scene's balancers only announce
// routes, so they have no history.
import type { RequestLog, TrafficHistory, TrafficReport, TrafficSeries } from "../lib/api/index.ts";

const minuteMs = 60_000;
const minutes = Array.from({ length: 60 }, (_, minute) => minute);
const failureMinute = 52;
const apiRequestsPerSecond = 540;

/** Returns an hour of traffic for each route, in which the scene's failing instances fail near the end. */
export function sampleTraffic(addresses: readonly string[]): TrafficReport {
	const routes = addresses.map((address) => ({ Address: address, Service: "", History: sampleHistory(address) }));
	return { Balancers: [{ Node: "fra-1", Routes: routes }], Silent: [] };
}

function sampleHistory(address: string): TrafficHistory {
	const endMs = Math.floor(Date.now() / minuteMs) * minuteMs;
	const startMs = endMs - minutes.length * minuteMs;
	const ejection = {
		TimeMs: startMs + failureMinute * minuteMs,
		Kind: "ejection",
		Instance: "api-6@fra-2",
		Text: "was ejected because it failed 24 of 24 requests (other instances: 0 of 120)",
	} as const;

	const total = sampleSeries(address);
	const isApi = address === "api.example.com";
	return {
		StartMs: startMs,
		EndMs: endMs,
		StepMs: minuteMs,
		Total: total,
		Instances: isApi ? apiInstances(total) : [],
		Marks: isApi ? [ejection] : [],
	};
}

/** All routes get the rate of the API, because the others appear only as sparklines, which have no scale. */
function sampleSeries(address: string): TrafficSeries {
	const wave = (mean: number, phase: number) =>
		minutes.map((minute) => {
			const variation = 0.08 * Math.sin(minute / 7 + phase) + 0.02 * Math.sin(minute * phase);
			return Math.round(mean * (1 + variation));
		});

	const requests = wave(apiRequestsPerSecond * 60, address.length);
	const errors = requests.map((count, minute) => {
		if (address === "pay.example.com" && minute >= failureMinute) return count;
		return address === "api.example.com" && minute === failureMinute ? 24 : 0;
	});

	return { Requests: requests, Errors: errors, ClientErrors: wave(140, 2), MeanMs: wave(32, 4), Open: wave(24, 5) };
}

/** Divides the total among six instances. The last one has all errors, and gets no requests after them. */
function apiInstances(total: TrafficSeries): TrafficHistory["Instances"] {
	return [1, 2, 3, 4, 5, 6].map((number) => {
		const fails = number === 6;
		const laterShare = fails ? 0 : 1 / 5;
		const shareAt = (minute: number) => (minute > failureMinute ? laterShare : 1 / 6);
		const divide = (values: readonly number[]) => values.map((value, minute) => value * shareAt(minute));

		const series = {
			Requests: divide(total.Requests),
			Errors: total.Errors.map((count) => (fails ? count : 0)),
			ClientErrors: divide(total.ClientErrors),
			MeanMs: total.MeanMs.map((ms) => ms + 2 * number - 7),
			Open: divide(total.Open),
		};
		return { Name: `api-${number}@fra-${number <= 3 ? 1 : 2}`, Series: series };
	});
}

/** Returns the log of the API's failing instance. */
export function sampleFailures(): RequestLog {
	const requests = ["/v2/orders", "/v2/products"].map((path) => ({
		Time: new Date(Date.now() - (minutes.length - failureMinute) * minuteMs).toISOString(),
		Node: "fra-1",
		Client: "198.51.100.7",
		Method: "GET",
		Host: "api.example.com",
		Path: path,
		Status: 503,
		DurationMs: 3,
		Route: "api.example.com",
		Service: "api",
		Instance: "api-6@fra-2",
		Termination: "--",
		Cause: "the application itself returned this status",
	}));

	const balancer = { Node: "fra-1", Logs: true, Bans: true, TrustedProxies: [] };
	return { Requests: requests, Cursor: "", HasGap: false, Balancers: [balancer], Silent: [] };
}
