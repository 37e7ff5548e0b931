import { expect, it } from "vitest";
import { readFileLayout } from "./file-layout.ts";
import { extractStructure, findUnmanagedServers, hasSection, sectionText } from "./section.ts";

const lines = (backend: string, port = 80) =>
	sectionText({
		backend,
		slots: 0,
		options: "",
		servers: [{ name: "a", address: "10.0.0.1", port, weight: 1, state: "ready" }],
	});
const accessOf = (socketLine: string, rest = `backend api\n${lines("api")}\n`) =>
	readFileLayout(`global\n\t${socketLine}\n${rest}`).access;
const admin = "stats socket /run/a.sock level admin";

it.each([
	["/run/a.sock mode 600 level admin", { path: "/run/a.sock" }],
	["unix@a.sock level admin # a comment", { path: "a.sock" }],
	['"unix@my dir/a.sock" level admin\r', { path: "my dir/a.sock" }],
	["ipv4@10.0.0.1:9999 level admin", { host: "10.0.0.1", port: 9999 }],
	["*:9999 level admin", { host: "127.0.0.1", port: 9999 }],
	["[::1]:9999 level admin", { host: "::1", port: 9999 }],
	["/run/read.sock\n\tstats socket /run/b.sock level admin", { path: "/run/b.sock" }],
])("finds the socket in %j", (rest, socket) => {
	expect(accessOf(`stats socket ${rest}`)).toEqual({ socket });
});

it.each([
	[`# ${admin}`, 'no "stats socket" line'],
	["stats socket /run/a.sock level operator # level admin", 'lacks "level admin"'],
	["stats socket abns@haproxy level admin", "neither a path nor HOST:PORT"],
	['stats socket "$SOCKET" level admin', "environment variable"],
])("names the problem of %j", (line, problem) => {
	expect(accessOf(line)).toEqual({ problem: expect.stringContaining(problem) });
});

it.each([
	[`backend web\n${lines("api")}\n`, 'write haproxyServers "web=SERVICE"'],
	[`backend api\n${lines("api")}\nbackend sockets\n${lines("api")}\n`, 'write haproxyServers "sockets=SERVICE"'],
	[`backend api\n${lines("api")}\n${lines("api")}\n`, "twice"],
])("refuses server lines that the Runtime API would not reach: %j", (rest, problem) => {
	expect(accessOf(admin, rest)).toEqual({ problem: expect.stringContaining(problem) });
});

it.each([
	["\tdefault-server check", true],
	["dynamic-cookie-key secret", true],
	["\t# default-server check", false],
])("decides for %j whether slots are needed", (line, needsSlots) => {
	expect(readFileLayout(`defaults\n${line}\n`).slotsReason !== undefined).toBe(needsSlots);
});

it.each([
	["CRLF", (section: string) => `backend api\r\n${section}\r\n\tserver own 10.0.0.9:80 weight 1\r\n`],
	["no indentation", (section: string) => `backend api\nbalance first\n${section}\nserver own 10.0.0.9:80 weight 1\n`],
	["an indented header", (section: string) => `  listen api\n${section}\n    server own 10.0.0.9:80 weight 1\n`],
])("reads a template with %s like any other", (_name, around) => {
	const text = around(lines("api"));

	expect(accessOf(admin, text)).toEqual({ socket: { path: "/run/a.sock" } });
	expect(findUnmanagedServers(text)).toEqual(new Map([["api", new Set(["own"])]]));
	expect([hasSection(text, "api"), hasSection(text, "ap")]).toEqual([true, false]);
	expect(extractStructure(text)).toBe(extractStructure(around(lines("api", 81))));
	expect(extractStructure(text)).toContain("server own");
});
