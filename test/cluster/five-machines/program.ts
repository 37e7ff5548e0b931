import { Resolver } from "node:dns/promises";
import { clientOptionsFromEnvironment, createClient, kvText, retry } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";

// A program that uses a cluster. It talks only to its own machine's agent, and retries failed requests as
// docs/reference/client.md recommends. It prints reports, one JSON object per line, until it receives SIGTERM. Its
// argument is the name of its machine.

export type Report =
	/** The number of successful requests so far. */
	| { readonly succeeded: number }
	/** Why an attempt failed and is being retried. */
	| { readonly repeated: string }
	/** Why a request failed after all attempts, or what was wrong with its response. */
	| { readonly failed: string };

/** Each kind of request is sent at this interval, or right after the response if that takes longer. */
const everyMs = 700;
/** With the pauses between them, this many attempts outlast a restart of the machine's own agent. */
const attemptsMax = 12;
const backoff = { firstMs: 100, maxMs: 5_000 };
const service = "web";
const lastValue = "the end";

const [, , machine = ""] = process.argv;
const key = `trial/${machine}`;
const client = createClient(clientOptionsFromEnvironment(process.env));
const dns = new Resolver({ timeout: 1_000, tries: 2 });
dns.setServers(["127.0.0.1:8600"]);

let isOver = false;
process.on("SIGTERM", () => {
	isOver = true;
});
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const report = (what: Report) => process.stdout.write(`${JSON.stringify(what)}\n`);
const wrong = (text: string, retryable = false) => new DiscoError("ANSWER_INVALID", text, { retryable });

let succeeded = 0;
async function request(kind: string, call: () => Promise<void>): Promise<void> {
	const describe = (error: unknown) => `${new Date().toISOString()} ${machine} ${kind}: ${errorMessage(error)}`;
	const attempt = async () => {
		try {
			await call();
		} catch (error) {
			report({ repeated: describe(error) });
			throw error;
		}
	};
	try {
		await retry(attempt, { attemptsMax, backoff });
		succeeded++;
	} catch (error) {
		report({ failed: describe(error) });
	}
}

async function repeat(kind: string, call: () => Promise<void>): Promise<void> {
	while (!isOver) {
		const next = pause(everyMs);
		await request(kind, call);
		await next;
	}
}

let written = 0;
async function write(): Promise<void> {
	const text = String(++written);
	await client.kv.put(key, text);
	const { value } = await client.kv.get(key);
	const found = value && kvText(value);
	if (found !== text) throw wrong(`wrote ${text}, and read ${found}`);
}

async function findByHttp(): Promise<void> {
	const { value } = await client.health.service(service, { passing: true });
	if (value.length === 0) throw wrong(`HTTP finds no instance of ${service}`);
}

async function findByDns(): Promise<void> {
	await dns.resolve4(`${service}.service.consul`).catch((error: unknown) => {
		throw wrong(errorMessage(error), true);
	});
}

/** Watches the key with blocking queries until its last change. */
async function follow(): Promise<void> {
	for await (const { value } of client.changes.key(key)) {
		if (value !== undefined && kvText(value) === lastValue) return;
	}
}

/** Registers the program, and waits until the others can find it. */
async function begin(): Promise<void> {
	await client.agent.registerService({ Name: service, Port: 80 });
	for await (const { value } of client.changes.service(service)) {
		if (value.some(({ Node: node }) => node.Node === machine)) return;
	}
}

await begin();
const timer = setInterval(() => report({ succeeded }), everyMs);
const following = follow();
await Promise.all([repeat("write", write), repeat("http", findByHttp), repeat("dns", findByDns)]);
await request("write", async () => void (await client.kv.put(key, lastValue)));
await following;
clearInterval(timer);
client.close();
