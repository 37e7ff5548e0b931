import fc from "fast-check";
import { expect, test } from "vitest";
import { inspectResponse } from "../testing/containers.ts";
import { parseContainer, parseTimestampMs, signalNumber } from "./container.ts";

test("reads an engine's response", () => {
	const draft = {
		published: { "80/tcp": ["0.0.0.0:8001"] },
		exposed: ["80/tcp", "443/tcp"],
		environment: { A: "b=c" },
	};
	expect(parseContainer(inspectResponse(draft))).toMatchObject({
		name: "web",
		image: "acme/foobar:1.2",
		hostName: "inner",
		environment: ["A=b=c"],
		exposedPorts: ["80/tcp", "443/tcp"],
		bindings: { "80/tcp": [{ hostAddress: "0.0.0.0", hostPort: 8001 }], "443/tcp": [] },
		networkMode: "default",
		addresses: { bridge: "172.17.0.2" },
		running: true,
	});
});

test("Podman's default network counts once", () => {
	const NetworkSettings = { IPAddress: "10.88.0.2", Networks: { podman: { IPAddress: "10.88.0.2" } } };
	expect(parseContainer({ NetworkSettings }).addresses).toEqual({ podman: "10.88.0.2" });
});

test("a container that waits for its restart is not running", () => {
	expect(parseContainer({ State: { Running: true, Restarting: true } }).running).toBe(false);
});

test("reads any JSON without an error", () => {
	fc.assert(fc.property(fc.jsonValue(), (response) => typeof parseContainer(response).running === "boolean"));
});

test.each([
	["2026-11-21T14:00:00Z", Date.UTC(2026, 10, 21, 14)],
	["2026-11-21T14:00:00.25+01:00", Date.UTC(2026, 10, 21, 13) + 250],
	["0001-01-01T00:00:00Z", 0],
	["", 0],
])("time %s", (time, expected) => {
	expect(parseTimestampMs(time)).toBe(expected);
});

test("distinguishes times by microseconds", () => {
	expect(parseTimestampMs("2026-11-21T14:00:00.000002Z")).toBeGreaterThan(
		parseTimestampMs("2026-11-21T14:00:00.000001Z"),
	);
});

test.each([
	["SIGTERM", 15],
	["TERM", 15],
	["term", 15],
	["15", 15],
	["SIGQUIT", 3],
	["SIGWINCH", 28],
	["SIGRTMIN+3", 37],
	["RTMIN", 34],
	["SIGRTMAX-1", 63],
	["NOTHING", undefined],
	["", undefined],
])('signal "%s" is %s', (text, number) => {
	expect(signalNumber(text)).toBe(number);
});
