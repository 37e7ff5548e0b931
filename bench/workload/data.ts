import { Agent, request } from "node:http";
import { exchange } from "../agents.ts";
import { putAll } from "../fill.ts";
import type { SetUp } from "./set-ups.ts";

/** The amount of data in a datacenter. */
export interface Size {
	readonly keyCount: number;
	readonly serviceCount: number;
	readonly nodeCount: number;
}

export const usualSize: Size = { keyCount: 50_000, serviceCount: 2_000, nodeCount: 200 };
export const largeSize: Size = { keyCount: 500_000, serviceCount: 20_000, nodeCount: 2_000 };
export const instancesPerService = 5;
const changesPerSecond = 50;

/** The policy of an application: it may write its own keys and services, and read all other services. */
const rules = `
key_prefix "app/" { policy = "write" }
key_prefix "app/secrets/" { policy = "deny" }
service_prefix "" { policy = "read" }
service_prefix "svc-" { policy = "write" }
node_prefix "" { policy = "read" }
node_prefix "node-" { policy = "write" }
`;

/** An agent whose datacenter holds the data, and the token for the measured requests. */
export interface Target {
	readonly host: string;
	readonly token: string;
	readonly size: Size;
}

/** Writes the keys and services, and creates the token. Fails if a request without a token can read a key. */
export async function fill({ host, serverHost, managementToken }: SetUp, size: Size): Promise<Target> {
	const { keyCount, serviceCount } = size;
	const admin = { host: serverHost, token: managementToken, size };
	await call(admin, "PUT", "/v1/acl/policy", { Name: "application", Rules: rules });

	const created = await call<{ SecretID: string }>(admin, "PUT", "/v1/acl/token", {
		Policies: [{ Name: "application" }],
	});
	const token = created.SecretID;
	const Value = Buffer.alloc(100, "x").toString("base64");
	await putAll(serverHost, keyCount / 50, (number) => ({
		path: `/v1/txn?token=${token}`,
		body: JSON.stringify(
			Array.from({ length: 50 }, (_, at) => ({ KV: { Verb: "set", Key: keyName(number * 50 + at), Value } })),
		),
	}));
	await putAll(serverHost, serviceCount * instancesPerService, (number) => ({
		path: `/v1/catalog/register?token=${token}`,
		body: registration(size, number % serviceCount, Math.floor(number / serviceCount), 1_024),
	}));

	const { status } = await exchange(host, "GET", `/v1/kv/${keyName(0)}`);
	if (status !== 403) throw new Error(`${host} answered a request without a token with ${status} instead of 403`);
	return { host, token, size };
}

export function keyName(number: number): string {
	return `app/${number % 1_000}/key-${number}`;
}

/** The body that registers an instance with a check. Both this file and wrk's script replace each `$name` in it. */
export const registrationTemplate = JSON.stringify({
	Node: "node-$node",
	Address: "10.0.$high.$low",
	Service: {
		ID: "svc-$service-$instance",
		Service: "svc-$service",
		Port: "$port",
		Tags: ["http", "v1"],
		Meta: { zone: "zone-$instance" },
	},
	Check: {
		CheckID: "service:svc-$service-$instance",
		Name: "HTTP",
		Status: "passing",
		ServiceID: "svc-$service-$instance",
	},
}).replace('"$port"', "$port");

function registration({ nodeCount }: Size, service: number, instance: number, port: number): string {
	const node = (service * instancesPerService + instance) % nodeCount;
	const values: Record<string, number> = { service, instance, port, node, high: node >> 8, low: node & 255 };
	return registrationTemplate.replaceAll(/\$(\w+)/g, (_, name: string) => String(values[name]));
}

/**
 * Changes the node of each service's first instance, and changes it back. The data is then the same, but all cached
 * responses are outdated.
 */
export async function touchAllServices({ host, token, size }: Target): Promise<void> {
	for (const NodeMeta of [{ touched: "true" }, undefined]) {
		await putAll(host, size.nodeCount / instancesPerService, (service) => {
			const { Node, Address } = JSON.parse(registration(size, service, 0, 0)) as { Node: string; Address: string };
			return { path: `/v1/catalog/register?token=${token}`, body: JSON.stringify({ Node, Address, NodeMeta }) };
		});
	}
}

/** Counts changes across all measurements, so that each change sets a new port. */
let changes = 0;

/**
 * Changes the port of a service's last instance 50 times a second, cycling through the services, while `work` runs.
 * Fails if a change fails.
 */
export async function whileCatalogChanges<Result>(target: Target, work: () => Promise<Result>): Promise<Result> {
	const { size } = target;
	const startMs = performance.now();
	const failures: unknown[] = [];
	const sent: Promise<unknown>[] = [];

	const timer = setInterval(() => {
		// Timers fire late on a busy machine, so use the clock to decide how many changes are due.
		while (sent.length < ((performance.now() - startMs) * changesPerSecond) / 1_000) {
			const number = changes++;
			const body = registration(
				size,
				(number * 37) % size.serviceCount,
				instancesPerService - 1,
				2_000 + (number % 60_000),
			);
			sent.push(call(target, "PUT", "/v1/catalog/register", body).catch((error: unknown) => failures.push(error)));
		}
	}, 1_000 / changesPerSecond);

	const result = await work().finally(() => clearInterval(timer));
	await Promise.all(sent);
	if (failures.length > 0) throw failures[0];

	return result;
}

const connections = new Agent({ keepAlive: true, timeout: 10_000 });

/** Sends a request on a keep-alive connection and returns the parsed response. Fails unless the status is 200. */
export function call<Response>(
	{ host, token }: Target,
	method: string,
	path: string,
	body?: unknown,
): Promise<Response> {
	return new Promise((resolve, reject) => {
		const options = { host, port: 8500, method, path, agent: connections, headers: { "X-Consul-Token": token } };
		const outgoing = request(options, (response) => {
			let text = "";
			response.setEncoding("utf8").on("data", (chunk: string) => {
				text += chunk;
			});
			response.on("error", reject).on("end", () => {
				if (response.statusCode === 200) resolve(JSON.parse(text) as Response);
				else reject(new Error(`${method} ${host}${path}: ${response.statusCode} ${text}`));
			});
		});
		outgoing.on("timeout", () => outgoing.destroy(new Error(`${method} ${host}${path}: no answer in time`)));
		outgoing.on("error", reject).end(typeof body === "object" ? JSON.stringify(body) : body);
	});
}
