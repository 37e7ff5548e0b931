import { expect, it, onTestFinished } from "vitest";
import { DiscoError } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { AclEndpoints } from "../../endpoints/index.ts";
import { watchOwnTokens } from "./watch-own-tokens.ts";

/** Starts the watch on an agent whose issued token is `a`, and whose DNS token is `d`. */
function startWatch() {
	const world = {
		own: { default: "", agent: "a", dns: "d" },
		/** The secrets that the leader knows, or the error of each request. */
		leader: ["a", "d"] as readonly string[] | Error,
		/** The secrets that a follower knows, and those of a leader that does not know yet that it was replaced. */
		stale: [] as readonly string[],
		deposed: undefined as readonly string[] | undefined,
		hasAcls: true,
		requestCount: 0,
	};

	const ownToken = async ({ token, consistency }: Parameters<AclEndpoints["ownToken"]>[0]) => {
		world.requestCount++;
		const known = { stale: world.stale, default: world.deposed ?? world.leader, consistent: world.leader }[consistency];
		if (known instanceof Error) throw known;
		return { value: known.includes(token) ? {} : undefined };
	};

	let tag: string | undefined;
	let endPause = () => {};
	let onPause = () => {};
	const pause = () =>
		new Promise<void>((resolve) => {
			endPause = resolve;
			onPause();
		});

	const stop = watchOwnTokens({
		tokens: {
			forRequests: () => world.own.default,
			forAgent: () => world.own.agent || world.own.default,
			forDns: () => world.own.dns || world.own.default,
			forFileRegistrations: () => world.own.default,
		},
		issuedToken: () => "a",
		acl: () => (world.hasAcls ? ({ ownToken } as unknown as AclEndpoints) : undefined),
		setTag: (_, value) => {
			tag = value;
		},
		activity: { pause },
		logger: silentLogger,
	});
	onTestFinished(stop);

	/** Runs checks, and returns the tag after each. */
	async function check(count: number): Promise<readonly (string | undefined)[]> {
		const tags: (string | undefined)[] = [];
		while (tags.length < count) {
			await new Promise<void>((resolve) => {
				onPause = resolve;
				endPause();
			});
			tags.push(tag);
		}
		return tags;
	}

	return { world, check };
}

const noLeader = new DiscoError("NO_LEADER", "No cluster leader");
const silent = [undefined, undefined, undefined];

it("announces deleted tokens, also during an election, until they exist again or are replaced", async () => {
	const { world, check } = startWatch();
	world.leader = [];
	expect(await check(2)).toEqual([undefined, "issued,dns"]);
	world.leader = noLeader;
	expect(await check(1)).toEqual(["issued,dns"]);
	world.leader = ["a"];
	expect(await check(1)).toEqual(["dns"]);

	world.own.dns = "new";
	world.leader = ["a", "new"];
	expect(await check(1)).toEqual([undefined]);
});

it("names the token that has to be replaced", async () => {
	const { world, check } = startWatch();
	world.own = { default: "gone", agent: "also gone", dns: "" };
	expect(await check(2)).toEqual([undefined, "agent,default"]);
});

it("is silent while a new cluster creates its tokens", async () => {
	const { world, check } = startWatch();
	for (const leader of [noLeader, [], noLeader, [], ["a", "d"]]) {
		world.leader = leader;
		expect(await check(1)).toEqual([undefined]);
	}
});

it("is silent if a token is deleted just before its successor is set", async () => {
	const { world, check } = startWatch();
	world.leader = ["a", "new"];
	expect(await check(1)).toEqual([undefined]);
	world.own.dns = "new";
	expect(await check(3)).toEqual(silent);
});

it.each([
	["no leader is elected", { leader: noLeader }],
	["a follower does not know the tokens yet", { stale: [] }],
	["a replaced leader does not know the tokens", { deposed: [] }],
	["ACLs are off on the servers", { leader: new DiscoError("ACL_OFF", "ACL support disabled") }],
	["ACLs are off on this server", { leader: [], hasAcls: false }],
])("is silent if %s", async (_, change) => {
	const { world, check } = startWatch();
	Object.assign(world, change);
	expect(await check(3)).toEqual(silent);
});

it("sends no request for an agent without tokens", async () => {
	const { world, check } = startWatch();
	world.own = { default: "", agent: "", dns: "" };
	expect(await check(3)).toEqual(silent);
	expect(world.requestCount).toBe(0);
});
