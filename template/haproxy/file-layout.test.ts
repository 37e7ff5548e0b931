import { expect, it } from "vitest";
import { findSlotsReason, findUnmanagedServers, hashesServerIds, parseConfigFile } from "./file-layout.ts";
import { extractStructure, sectionText } from "./section.ts";

const lines = (backend: string, port = 80) =>
	sectionText({
		backend,
		slots: 0,
		options: "",
		servers: [{ name: "a", address: "10.0.0.1", port, weight: 1, state: "ready" }],
	});
const accessOf = (socketLine: string, rest = `backend api\n${lines("api")}\n`) =>
	parseConfigFile(`global\n\t${socketLine}\n${rest}`).access;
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
	["defaults; backend api; @", "dynamic"],
	["global; listen api; balance leastconn; server own 10.0.0.9:80; @", "dynamic"],
	["backend api; @", "slots"],
	["defaults; default-server check; backend api; @", "slots"],
	["defaults; # default-server check; backend api; @", "dynamic"],
	["defaults; default-server check; defaults; backend api; @", "dynamic"],
	["defaults; backend web; default-server check; backend api; @", "dynamic"],
	["defaults a; default-server ssl; defaults b; backend api from a; @", "slots"],
	["defaults a; default-server ssl; defaults from a; backend api; @", "slots"],
	["defaults a; defaults b; default-server ssl; backend api from a; @", "dynamic"],
	["defaults; backend api; @; dynamic-cookie-key secret", "slots"],
	["defaults; backend api; balance random(2); @", "ids"],
	["defaults; hash-type consistent sdbm; backend api; @; balance hdr(host)", "ids"],
	["defaults; balance source; backend api; @", "slots"],
	["defaults; balance source; backend api; balance roundrobin; @", "dynamic"],
	["defaults; backend api; balance random; @; server own 10.0.0.9:80", "slots"],
	["defaults; hash-type consistent; backend api; balance first; @", "slots"],
	['defaults; backend api; balance "$ALGORITHM"; @', "slots"],
])("%s: %s", (outline, form) => {
	const { homes } = parseConfigFile(outline.replaceAll("; ", "\n").replace("@", lines("api")));
	const forms = homes.map((home) => (findSlotsReason(home) ? "slots" : hashesServerIds(home) ? "ids" : "dynamic"));
	expect(forms).toEqual([form]);
});

it.each([
	["CRLF", (section: string) => `backend api\r\n${section}\r\n\tserver own 10.0.0.9:80 weight 1\r\n`],
	["a trimmed line end", (section: string) => `backend api${section}\nserver own 10.0.0.9:80 weight 1\n`],
	["no indentation", (section: string) => `backend api\nbalance first\n${section}\nserver own 10.0.0.9:80 weight 1\n`],
	["an indented header", (section: string) => `  listen api\n${section}\n    server own 10.0.0.9:80 weight 1\n`],
])("reads a template with %s like any other", (_name, around) => {
	const text = around(lines("api"));

	expect(accessOf(admin, text)).toEqual({ socket: { path: "/run/a.sock" } });
	expect(findUnmanagedServers(text)).toEqual(new Map([["api", new Set(["own"])]]));
	expect(extractStructure(text)).toBe(extractStructure(around(lines("api", 81))));
	expect(extractStructure(text)).toContain("server own");
});
