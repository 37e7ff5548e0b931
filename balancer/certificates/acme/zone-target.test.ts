import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { DnsProvider } from "../../dns/provider.ts";
import { zoneTarget } from "./zone-target.ts";

/** Returns the values that a name server serves after `seconds`, or undefined if it gives no authoritative answer. */
type Server = (seconds: number) => readonly string[] | undefined;

const name = "_acme-challenge.example.org";
const both: Server = () => ["a", "b"];
const silent: Server = () => undefined;

test.each<[string, readonly Server[], number, number | RegExp]>([
	["all servers have both values", [both, (seconds) => (seconds < 30 ? ["a"] : ["b", "a"])], 0, 30],
	["the provider has spread them", [both], 45, 45],
	["a silent server has had time", [both, silent], 0, 12],
	["a minute is over, if all are silent", [silent, silent], 0, 60],
	[
		"it names a server that lacks them",
		[both, (seconds) => (seconds < 5 ? [] : undefined)],
		0,
		/has not reached ns1 within 120 s/,
	],
])("waits until %s", async (_title, behaviours, spreadSeconds, expected) => {
	const clock = new FakeClock();
	const seconds = () => Math.floor(clock.monotonicMs() / 1_000);
	const servers = behaviours.map((values, at) => ({
		name: `ns${at}`,
		query: async () => ({
			code: "NOERROR",
			isAuthoritative: values(seconds()) !== undefined,
			answers: (values(seconds()) ?? []).map((data) => ({ name, type: "TXT" as const, data })),
			authorities: [],
		}),
	}));
	const zone = { id: "1", name: "example.org", servers };
	const provider: DnsProvider = {
		findZone: async () => zone,
		list: async () => [],
		add: async () => ({ hasPropagated: async () => seconds() >= spreadSeconds }),
		remove: async () => {},
	};
	const place = zoneTarget(zone, name, {
		provider,
		clock,
		log: silentLogger,
		resolver: { resolveCname: async () => [] },
	});

	await place.add("a");
	const outcome = place
		.wait(["a", "b"], { isTrial: false, signal: new AbortController().signal })
		.then(seconds, errorMessage);
	await clock.advanceAsync(200_000);
	expect(await outcome).toEqual(typeof expected === "number" ? expected : expect.stringMatching(expected));
});
