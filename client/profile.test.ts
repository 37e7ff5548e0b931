import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { testCa } from "../lib/x509/testing/test-ca.ts";
import { clientOptionsFromEnvironment, createClient, profilePath } from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-profile-"));
afterAll(() => rmSync(dir, { recursive: true }));
const env = { XDG_CONFIG_HOME: dir };
const [cluster, other] = [testCa("cluster"), testCa("other")];

function writeProfile(text: string): void {
	mkdirSync(dirname(profilePath(env)), { recursive: true });
	writeFileSync(profilePath(env), text);
}

it("trusts the agents of the user's cluster by HTTPS, and does not send the token of the profile", async () => {
	const tokens: unknown[] = [];
	const server = createServer(cluster.issue(["localhost"]), (request, response) => {
		tokens.push(request.headers["x-consul-token"]);
		response.end('"10.0.0.1:8300"');
	});

	server.listen(0, "127.0.0.1");
	await once(server, "listening");
	const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;

	const ask = async (authorities: readonly string[]) => {
		writeProfile(JSON.stringify({ address: "127.0.0.1:8500", token: "secret", authorities }));
		const client = createClient(clientOptionsFromEnvironment({ ...env, CONSUL_HTTP_ADDR: address }));
		try {
			return await client.status.leader();
		} finally {
			client.close();
		}
	};

	expect(await ask([cluster.cert])).toBe("10.0.0.1:8300");
	await expect(ask([other.cert])).rejects.toThrow();
	await expect(ask([])).rejects.toThrow();
	expect(tokens).toEqual([undefined]);

	server.close();
});

it("leaves other connections alone, and names a damaged profile", () => {
	writeProfile("{");
	expect(clientOptionsFromEnvironment({ ...env, CONSUL_HTTP_ADDR: "127.0.0.1:1" }).tls).toEqual({});
	const own = { ...env, CONSUL_HTTP_ADDR: "https://a", CONSUL_CACERT: "ca.pem" };
	expect(clientOptionsFromEnvironment(own).tls).toEqual({ caFile: "ca.pem" });
	expect(() => clientOptionsFromEnvironment({ ...env, CONSUL_HTTP_ADDR: "https://a" })).toThrow(profilePath(env));
});
