import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { afterEach, describe, expect, it } from "vitest";
import { createClient } from "../../client/index.ts";
import { createLogger, silentLogger } from "../../lib/log/index.ts";
import { nodeClock, nodeRandom } from "../../lib/node/index.ts";
import {
	createWatches,
	followWatch,
	parseConfiguredWatch,
	parseWatch,
	readWatched,
	runHandlerCommand,
} from "./index.ts";

const closers: (() => void)[] = [];
afterEach(() => {
	for (const close of closers.splice(0)) close();
});

async function serve(response: (request: IncomingMessage, response: ServerResponse) => void): Promise<string> {
	const server = createServer(response);
	server.listen(0, "127.0.0.1");
	await once(server, "listening");
	closers.push(() => {
		server.close();
		server.closeAllConnections();
	});
	return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * Creates a fake agent that responds to each query immediately with the next value. After the last value, it never
 * responds again.
 */
function scriptedAgent(values: readonly string[]) {
	let asked = 0;
	return (_: IncomingMessage, response: ServerResponse) => {
		const value = values[asked++];
		if (value === undefined) return;
		response.setHeader("x-consul-index", String(asked * 10));
		response.end(value);
	};
}

describe("parseWatch", () => {
	it.each([
		[{}, /needs a type/],
		[{ type: "frob" }, /unknown watch type "frob"; use key/],
		[{ type: "key" }, /needs a key/],
		[{ type: "keyprefix" }, /needs a prefix/],
		[{ type: "service" }, /needs a service/],
		[{ type: "checks", service: "a", state: "passing" }, /not both/],
		[{ type: "key", key: "a", filter: "b == c" }, /type key cannot have a filter/],
		[{ type: "event", filter: "b == c" }, /type event cannot have a filter/],
		[{ type: "checks", state: "ill" }, /unknown state "ill"/],
	])("refuses %j", (given, text) => {
		expect(() => parseWatch(given)).toThrow(text);
	});

	it("takes the API's defaults", () => {
		expect(parseWatch({ type: "checks" })).toEqual({ type: "checks", state: "any" });
		expect(parseWatch({ type: "service", service: "a" })).toEqual({
			type: "service",
			service: "a",
			tags: [],
			passingOnly: false,
		});
	});
});

describe("parseConfiguredWatch", () => {
	it.each([
		[{ type: "nodes" }, /watches\[0\]: the watch has no handler/],
		[{ type: "nodes", handler: "a", args: ["b"] }, /cannot be combined/],
		[{ type: "nodes", handler_type: "mail" }, /unknown handler_type "mail"; use script or http/],
		[{ type: "nodes", http_handler_config: { path: "ftp://x" } }, /is not a URL/],
		[
			{ type: "nodes", http_handler_config: { path: "http://x", timeout: "soon" } },
			/"soon" is not a positive duration/,
		],
		[{ type: "nodes", http_handler_config: { path: "http://x", header: 3 } }, /header is not a map/],
	])("refuses %j", (config, text) => {
		expect(() => parseConfiguredWatch(config, "watches[0]")).toThrow(text);
	});
});

it("gives the first result and each that differs, whatever the index does", async () => {
	const address = await serve(scriptedAgent(["[]", "[]", '["a"]']));
	const client = createClient({ address });
	closers.push(() => client.close());

	const controller = new AbortController();
	const seen: string[] = [];

	await followWatch({
		client,
		definition: { type: "nodes" },
		clock: nodeClock,
		random: nodeRandom,
		signal: controller.signal,
		onError: () => "stop",
		handle: async ({ json, index }) => {
			seen.push(`${index} ${json}`);
			if (seen.length === 2) controller.abort();
		},
	});

	expect(seen).toEqual(["10 []", '30 ["a"]']);
});

it.each([
	[{ type: "nodes" }, "/v1/catalog/nodes"],
	[{ type: "services" }, "/v1/catalog/services"],
	[{ type: "service", service: "a" }, "/v1/health/service/a"],
	[{ type: "checks" }, "/v1/health/state/any"],
	[{ type: "checks", service: "a" }, "/v1/health/checks/a"],
])("sends the filter of %j to the agent", async (given, path) => {
	let url = new URL("http://none");
	const address = await serve((request, response) => {
		url = new URL(request.url ?? "", "http://none");
		response.end("[]");
	});
	const client = createClient({ address });
	closers.push(() => client.close());
	await readWatched(client, parseWatch({ ...given, filter: 'Node == "ä"' }), {});
	expect([url.pathname, url.searchParams.get("filter")]).toEqual([path, 'Node == "ä"']);
});

it("a handler command that fails is an error; one that must end is ended with what it started", async () => {
	const common = { env: process.env, json: "[]", index: 1 };
	const never = new AbortController().signal;
	await expect(
		runHandlerCommand({ ...common, command: { words: ["exit 3"], shell: true }, signal: never }),
	).rejects.toThrow(/exited with code 3/);
	await expect(
		runHandlerCommand({ ...common, command: { words: ["/nonexistent"], shell: false }, signal: never }),
	).rejects.toThrow(/cannot be started/);

	const controller = new AbortController();
	let output = "";

	await runHandlerCommand({
		...common,
		command: { words: ["read -r line; echo $line $CONSUL_INDEX; sleep 60"], shell: true },
		signal: controller.signal,
		onOutput: (chunk) => {
			output += chunk;
			controller.abort();
		},
	});

	expect(output).toBe("[] 1\n");
});

it("the configuration's HTTP handler gets each result as JSON with its index", async () => {
	const agent = await serve(scriptedAgent(["[]", '["a"]']));
	const got: string[] = [];
	let both: () => void = () => {};

	const done = new Promise<void>((resolve) => {
		both = resolve;
	});

	const hook = await serve((request, response) => {
		let body = "";
		request.on("data", (chunk) => {
			body += chunk;
		});
		request.on("end", () => {
			const { "x-consul-index": index, "content-type": type, "x-key": key } = request.headers;
			got.push(`${request.method} ${index} ${type} ${key} ${body}`);
			// The receiver rejects the first result with an error, which must not end the watch.
			response.writeHead(got.length === 1 ? 500 : 200).end();
			if (got.length === 2) both();
		});
	});

	const watches = createWatches({
		address: agent,
		env: process.env,
		clock: nodeClock,
		random: nodeRandom,
		logger: silentLogger,
	});
	const config = { type: "nodes", http_handler_config: { path: `http://${hook}/x`, header: { "x-key": ["v"] } } };

	watches.replace([parseConfiguredWatch(config, "watches[0]")]);
	await done;
	await watches.close();
	expect(got).toEqual(["POST 10 application/json v []\n", 'POST 20 application/json v ["a"]\n']);
});

it.each([
	[{ args: [""] }],
	[{ args: ["true", "\0secret"] }],
	[{ args: ["/nonexistent"] }],
	[{ http_handler_config: { path: "http://127.0.0.1:1/", method: "NO METHOD" } }],
	[{ http_handler_config: { path: "http://127.0.0.1:1/", header: { "no name": ["a"] } } }],
	[{ http_handler_config: { path: "http://127.0.0.1:1/" } }],
])("the handler %j fails, is logged, and is tried again at the next change", async (handler) => {
	const address = await serve(scriptedAgent(["[]", '["a"]']));
	const lines: string[] = [];
	let watches: ReturnType<typeof createWatches> | undefined;

	await new Promise<void>((resolve) => {
		const write = (line: string) => {
			if (lines.push(line) === 2) resolve();
		};
		const logger = createLogger({ level: "error", clock: nodeClock, write });
		watches = createWatches({ address, env: process.env, clock: nodeClock, random: nodeRandom, logger });
		watches.replace([parseConfiguredWatch({ type: "nodes", ...handler }, "watches[0]")]);
	});

	await watches?.close();
	expect(lines).toEqual([
		expect.stringContaining("watch handler failed"),
		expect.stringContaining("watch handler failed"),
	]);
	expect(lines.join("")).not.toContain("secret");
});
