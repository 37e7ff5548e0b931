import { describe, expect, onTestFinished, test } from "vitest";
import { replacementReason } from "../../protocol/catalog/deployments.ts";
import { routeHaproxies } from "../support/balancer.ts";
import { printExcused } from "../support/excuses.ts";
import { whileRunning } from "../support/programs.ts";
import { faults, respondsAfter, startReplica } from "./faulty-replica.ts";
import { useSite } from "./site.ts";
import { type Question, register, repeat } from "./support.ts";

describe.each(routeHaproxies())("HAProxy %s", (program) => {
	const site = useSite(`-program=${program}`);

	/** Starts a route with two replicas. */
	async function startRoute(name: string, labels = {}) {
		const { balancer, agent, host } = site;
		const route = `http://${name}.test`;
		const [first, second] = [await startReplica(host, "first"), await startReplica(host, "second")];
		onTestFinished(async () => void (await Promise.all([first.close(), second.close()])));
		await register(agent.client, `${name}/${name}-1`, first, { route, ...labels });
		await register(agent.client, `${name}/${name}-2`, second, { route, ...labels });

		async function instances() {
			const { Balancers } = await agent.client.consumers.traffic({ Services: [name] });
			return Balancers[0]?.Routes[0]?.Instances ?? [];
		}
		const untilRotation = (...wanted: boolean[]) =>
			whileRunning([balancer], "the rotation", async () => {
				expect((await instances()).map(({ InRotation }) => InRotation)).toEqual(wanted);
				return true;
			});
		async function statuses(count: number, path = "/", question?: Question) {
			const seen = new Set<number>();
			for (let sent = 0; sent < count; sent++) seen.add((await balancer.ask(route + path, question)).status);
			return [...seen].sort((a, b) => a - b);
		}

		await balancer.until(route, 200);
		await untilRotation(true, true);
		await balancer.oldWorkersEnded();
		const ejection = () => balancer.report(route, name, ({ Cause }) => Cause === "ejected");
		return { route, first, second, instances, untilRotation, statuses, ejection };
	}

	test.each(Object.entries(faults))(
		"ejects a replica that %s, without a reload or a second delivery",
		async (title, fault) => {
			const { balancer } = site;
			const { route, first, second, untilRotation, statuses, ejection } = await startRoute(title.replace(" ", "-"));
			const [reloads, received] = [await balancer.reloads(), first.received + second.received];

			first.behaviour = fault;
			const visits = repeat(() => balancer.ask(route, { method: "POST" }), 20);
			const report = await ejection();
			await untilRotation(false, true);
			const stopped = visits.stop();

			expect(report).toMatchObject({ State: "degraded", Ready: 1, Total: 2, Instances: [{ Ejected: true }, {}] });
			expect(report.Problems).toEqual([
				expect.stringMatching(/-1@\S+: ejected: it (failed its probes: GET|(failed|left) \d+ of)/),
			]);
			expect(await statuses(10)).toEqual([200]);
			expect(await balancer.reloads()).toBe(reloads);

			await first.close();
			const sent = (await stopped).length + 10;
			expect(first.received + second.received - received).toBeLessThanOrEqual(sent);
		},
	);

	test("an instance that a deployment drains is not reported as ejected", async () => {
		const { route } = await startRoute("replaced");

		await site.agent.client.agent.serviceMaintenance("replaced-1", true, { reason: replacementReason });
		const report = await site.balancer.report(route, "replaced", ({ Instances }) =>
			Instances.some(({ State }) => State === "draining"),
		);

		expect(report.Problems).toEqual([]);
		expect(report.Instances.filter(({ Ejected }) => Ejected)).toEqual([]);
	});

	test("readmits an instance when its sibling leaves", async () => {
		const { route, first, untilRotation, statuses, ejection } = await startRoute("last");
		first.behaviour = faults["returns 500"];
		await statuses(30);
		await ejection();
		await untilRotation(false, true);

		first.behaviour = respondsAfter(0);
		await site.agent.client.agent.deregisterService("last-2");

		await untilRotation(true);
		expect((await site.balancer.ask(route)).headers["x-instance"]).toBe("first");
	});

	test("ROUTE_EJECT=false keeps a bad replica, and resets count as errors", async () => {
		const { first, instances, statuses } = await startRoute("plain", { route_eject: "false" });
		first.behaviour = faults["resets connections"];

		const receivedBefore = first.received;
		expect(await statuses(40)).toEqual([200, 502]);

		// The split need not be exact just after the replicas were added.
		const resets = first.received - receivedBefore;
		expect(resets).toBeGreaterThanOrEqual(15);
		const [bad, good] = await instances();
		expect([bad?.Ejected, good?.Counts.Broken]).toEqual([false, 0]);

		// HAProxy can count a reset twice. The correction is only an estimate if the counters are read in the middle of a
		// request.
		const miscounted = Math.abs((bad?.Counts.Broken ?? 0) - resets);
		expect(miscounted).toBeLessThanOrEqual(3);
		printExcused("miscounted resets", miscounted);
	});

	test("a sticky visitor ejects nothing with a broken page, and leaves an ejected instance", async () => {
		const { route, first, second, instances, untilRotation, statuses } = await startRoute("cart", {
			route_sticky: "true",
		});
		const { headers } = await site.balancer.ask(route);
		const pinned = { headers: { cookie: headers["set-cookie"]?.[0]?.split(";")[0] ?? "" } };

		await Promise.all([statuses(40, "/broken", pinned), statuses(40)]);
		expect(await instances()).toMatchObject([{ Ejected: false }, { Ejected: false }]);

		const own = headers["x-instance"] === "first" ? first : second;
		own.behaviour = faults["returns 500"];
		await statuses(40);
		await untilRotation(own !== first, own !== second);
		expect(await statuses(3, "/", pinned)).toEqual([200]);
	});

	test("open requests include those of the previous HAProxy process", async () => {
		const { balancer, agent, shop } = site;
		const { route, first, second, instances } = await startRoute("drain");
		const untilOpen = (count: number) =>
			whileRunning([balancer], `${count} open requests`, async () => {
				expect((await instances()).map(({ Counts }) => Counts.Open)).toEqual([count, count]);
				return true;
			});
		[first.behaviour, second.behaviour] = [faults.hangs, faults.hangs];
		const replies = Promise.all([balancer.ask(route), balancer.ask(route)]);
		await untilOpen(1);

		await register(agent.client, "reload", shop, { route: "http://reload.test", route_compress: "true" });
		await balancer.until("http://reload.test", "shop");
		await untilOpen(1);

		await Promise.all([first.close(), second.close(), replies]);
		await untilOpen(0);
	});
});
