import { expect, it } from "vitest";
import { FakeClock, FakeNetwork } from "../../../lib/env/testing/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { bytes, read, startServer, write } from "../../datacenter/testing/test-server.ts";
import type { Endpoints } from "../../endpoints/endpoints.ts";
import { advanceUntilSettled, createClientEndpoints, serve } from "./testing/server-pair.ts";

const set = (value: string) => ({ operation: "set", key: "a", value: bytes(value), flags: 0n }) as const;
const blocking = { ...read, minIndex: 1_000, maxWaitMs: 60_000 };
const [previous, next, asker] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"];
/** Long enough for a 60 s wait, plus its jitter and the delay before a retry. */
const limits = { limitMs: 66_000, stepMs: 100 };

/** Starts two servers with the same state. `first` overrides methods of the initial leader. */
async function startTwo(first: (clock: FakeClock, kv: Endpoints["kv"]) => Partial<Endpoints["kv"]> = () => ({})) {
	const clock = new FakeClock();
	const view = { leader: previous, silent: "" };
	const stream = (...ends: string[]) => (ends.includes(view.silent) ? undefined : 0);
	const network = new FakeNetwork({ clock, weather: { datagram: () => [0], stream } });
	const { endpoints } = await startServer({ fakeClock: clock });
	const changed = { ...endpoints, kv: { ...endpoints.kv, ...first(clock, endpoints.kv) } };
	await serve(changed, { network: network.host(previous), clock, host: previous, port: 8300 });
	await serve(endpoints, { network: network.host(next), clock, host: next, port: 8300 });
	await advanceUntilSettled(clock, endpoints.kv.write(set("1"), write));
	const parts = { network: network.host(asker), clock, servers: [`${previous}:8300`] };
	const follower = createClientEndpoints(parts, {
		ownEndpoints: endpoints,
		leaderAddress: () => view.leader && `${view.leader}:8300`,
	});
	return { clock, view, endpoints, changed, parts, follower };
}

const sleep = (clock: FakeClock, ms: number) => new Promise<void>((resolve) => void clock.after(ms, resolve));

/** Returns a read that fails once, after 40 s, like a read on a leader that steps down. */
function steppingDown(clock: FakeClock, kv: Endpoints["kv"]): Partial<Endpoints["kv"]> {
	let calls = 0;
	return {
		async get(key, options) {
			if (calls++ > 0) return kv.get(key, options);
			await sleep(clock, 40_000);
			throw new DiscoError("NO_LEADER", "this server is not the leader");
		},
	};
}

it.each(["a client", "a follower", "the previous leader"])(
	"%s repeats a blocking query only for the rest of its wait",
	async (who) => {
		const { clock, changed, parts, follower } = await startTwo(steppingDown);
		const leader = {
			ownEndpoints: changed,
			isLeader: () => clock.monotonicMs() < 40_000,
			leaderAddress: () => `${next}:8300`,
		};
		const { kv } = who === "a follower" ? follower : createClientEndpoints(parts, who === "a client" ? {} : leader);
		expect(await advanceUntilSettled(clock, kv.get("a", blocking), limits)).toMatchObject({
			value: { value: bytes("1") },
		});
		expect(clock.monotonicMs()).toBeGreaterThanOrEqual(60_000);
	},
);

it("a blocking query that was too stale does not wait again at the leader", async () => {
	const { clock, endpoints, parts } = await startTwo();
	const get: Endpoints["kv"]["get"] = async (key, options) => ({
		...(await endpoints.kv.get(key, options)),
		lastContactMs: options.consistency === "stale" ? 900 : 0,
	});
	const ownEndpoints = { ...endpoints, kv: { ...endpoints.kv, get } };
	const { kv } = createClientEndpoints(parts, { ownEndpoints, leaderAddress: () => `${next}:8300` });
	const reply = kv.get("a", { ...blocking, consistency: "stale", maxStaleMs: 500 });
	expect(await advanceUntilSettled(clock, reply, limits)).toMatchObject({ lastContactMs: 0 });
});

it("a follower's blocking query moves to the new leader when the previous one has lost power", async () => {
	const { clock, view, endpoints, follower } = await startTwo();
	const { index } = await advanceUntilSettled(clock, follower.kv.get("a", read));
	const reply = follower.kv.get("a", { ...blocking, minIndex: index });
	await clock.advanceAsync(3_000);
	Object.assign(view, { silent: previous, leader: "" });
	await clock.advanceAsync(3_000);
	view.leader = next;
	await advanceUntilSettled(clock, endpoints.kv.write(set("2"), write));
	expect(await advanceUntilSettled(clock, reply, { limitMs: 2_000, stepMs: 10 })).toMatchObject({
		value: { value: bytes("2") },
	});
});

it("a write on the previous leader is not abandoned along with the blocking queries", async () => {
	const { clock, view, follower } = await startTwo((clock, kv) => ({
		write: (...asked) => sleep(clock, 4_000).then(() => kv.write(...asked)),
	}));
	const { index } = await advanceUntilSettled(clock, follower.kv.get("a", read));
	const both = Promise.all([
		follower.kv.write(set("2"), write),
		follower.kv.get("a", { ...blocking, minIndex: index }),
	]);
	await clock.advanceAsync(100);
	view.leader = next;
	expect(await advanceUntilSettled(clock, both, { limitMs: 5_000, stepMs: 10 })).toMatchObject([
		true,
		{ index: index + 1 },
	]);
});
