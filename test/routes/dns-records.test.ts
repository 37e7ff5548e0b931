import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { errorCode } from "../../lib/errors.ts";
import { freePort } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { startKnot, zoneSecret } from "../support/name-servers.ts";
import { newDir, startBalancer } from "./support.ts";

const until = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 90_000, interval: 250 });

function kept<Part extends { stop(): Promise<void> }>(part: Part): Part {
	onTestFinished(() => part.stop());
	return part;
}

test("records follow routes and balancers, and foreign ones stay until they are adopted", {
	timeout: 240_000,
}, async () => {
	const host = `${newNetwork()}.1`;
	const { path: dir, remove } = newDir();
	onTestFinished(remove);
	const zones = {
		"example.org": [`ns A ${host}`, "old 3600 A 192.0.2.1", "old 3600 A 192.0.2.99", "mail.apps MX 1 ns"],
	};
	const knot = kept(await startKnot({ host, port: await freePort(host), dir, zones }));
	const agent = kept(await startDevAgent(discoWords, host));
	const [program = "", ...words] = discoWords;
	const routes = async (...args: string[]) =>
		(await promisify(execFile)(program, [...words, "routes", ...args], { env: { CONSUL_HTTP_ADDR: agent.address } }))
			.stdout;
	const balancer = async (number: number, more = {}) => {
		const args = [
			"-dns-provider=rfc2136",
			"-dns-records=example.org,*.apps.example.org",
			`-public-address=192.0.2.${number}`,
		];
		return kept(
			await startBalancer({
				host,
				agent: agent.address,
				dataDir: join(dir, String(number)),
				args,
				env: { ...knot.env, ...more },
			}),
		);
	};
	/** Returns the last octets of a host's addresses. */
	const machines = (name: string) =>
		knot.resolver.resolve4(`${name}.example.org`).then(
			(all) =>
				all
					.map((each) => each.slice(8))
					.sort()
					.join(),
			errorCode,
		);
	for (const name of ["shop", "old", "a.apps", "mail.apps"])
		await routes("add", `http://${name}.example.org`, agent.address);

	// The first lock holder has no write permission, so it hands the lock over.
	const first = await balancer(1, { RFC2136_TSIG_KEY: "reader" });
	await until(() => routes().catch(String)).toContain("failed to update the DNS records");
	expect(JSON.stringify(await first.status())).not.toContain(zoneSecret);
	const second = await balancer(2);
	for (const name of ["shop", "any.apps", "mail.apps"]) await until(() => machines(name)).toBe("1,2");
	await expect(knot.resolver.resolveTxt("_disco.a.apps.example.org")).rejects.toThrow("ENODATA");

	await until(() => routes().catch(String)).toContain("disco routes adopt old.example.org");
	expect(await machines("old")).toBe("1,99");
	await expect(routes("adopt", "ns.example.org")).rejects.toThrow("the host needs a route");
	await routes("adopt", "old.example.org");
	await until(() => machines("old")).toBe("1,2");
	expect(await knot.resolver.resolve4("old.example.org", { ttl: true })).toMatchObject([{ ttl: 60 }, { ttl: 60 }]);
	await until(async () => (await agent.client.status.verdict()).Problems).toEqual([]);

	await first.stop();
	await until(() => machines("shop")).toBe("2");
	await routes("remove", "http://old.example.org");
	await until(() => machines("old")).toBe("ENOTFOUND");
	await second.stop();
	expect(await machines("shop")).toBe("2");
});
