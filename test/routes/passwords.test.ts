import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { routeHaproxies } from "../support/balancer.ts";
import { useSite } from "./site.ts";
import { register } from "./support.ts";

/** Each password is the user's name followed by 1. Only eve's hash is fast to verify. */
const ada = "ada:$2b$11$mwGk0wNOfjLl0EvNSYdWrOm/yHUxklVrcmciRRSjiXPkihx6JPm8i";
const bob = "bob:$5$rounds=50001$salt$UOG4od.XuoTaaFfNLUdF4RVRmsNxOZ3.Ews7nvk8/TB";
const eve = "eve:$5$salt$yPI5av0MUv.8ZwHLFcWqmpq5ntwM7LQ/K5p77NSc1t0";

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const site = useSite(`-program=${program}`);

	const statuses = (url: string, ...logins: readonly string[]) =>
		Promise.all(
			logins.map(
				async (login) => (await site.balancer.ask(url, { headers: { authorization: `Basic ${btoa(login)}` } })).status,
			),
		);

	test("the balancer verifies slow hashes, and is not needed for quick or known ones", async () => {
		const { agent, balancer, shop, dir } = site;
		const [wiki, admin] = ["http://wiki.test", "http://admin.test"];
		await agent.client.kv.put("disco/routes/users/staff", [ada, bob, eve].join("\n"));
		await agent.client.kv.put("disco/routes/users/admins", ada);
		await agent.client.kv.put("disco/routes/options/admins", "auth=admins");
		await register(agent.client, "wiki", shop, {
			route: wiki,
			route_auth: "staff",
			route_2: admin,
			route_2_auth: "staff",
			route_2_use: "admins",
		});
		for (const url of [wiki, admin]) await balancer.until(url, 401);
		await balancer.oldWorkersEnded();

		expect(readFileSync(join(dir, "data/run/haproxy.cfg"), "utf8")).not.toMatch(/user (?:ada|bob) password/);
		expect(await statuses(wiki, "ada:ada1", "bob:bob1")).toEqual([200, 200]);
		expect(await statuses(wiki, "bob:ada1", "bob:", `bob:${"x".repeat(600)}`)).toEqual([401, 401, 401]);
		// Only a right password is remembered.
		expect(await statuses(wiki, "bob:ada1")).toEqual([401]);
		expect(await statuses(admin, "ada:ada1", "bob:bob1", "eve:eve1")).toEqual([200, 401, 401]);

		balancer.child.kill("SIGSTOP");
		try {
			expect(await statuses(wiki, "ada:ada1", "eve:eve1", "eve:ada1")).toEqual([200, 200, 401]);

			// A password that cannot be verified is neither right nor wrong. The script retries for five seconds, so only
			// one version of HAProxy is checked.
			if (program === routeHaproxies().at(-1)) {
				rmSync(join(dir, "data/run/jail/hashes.sock"));
				expect(await statuses(wiki, "ada:new")).toEqual([503]);
			}
		} finally {
			balancer.child.kill("SIGCONT");
		}
	});
});
