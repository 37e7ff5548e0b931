import { expect, it } from "vitest";
import type { Client } from "../../client/index.ts";
import { FakeClock, settle } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createSharing } from "./sharing.ts";

it("uses one session to lead all templates", async () => {
	const sessions: string[] = [];
	const locks = new Map<string, string | undefined>();

	const client = {
		session: {
			create: async () => `s${sessions.push("created")}`,
			renew: async () => ({}),
			destroy: async () => undefined,
		},
		kv: {
			get: async (key: string, { signal, index }: { signal: AbortSignal; index: number }) => {
				// A locked key never changes, so the blocking query waits until it is aborted.
				if (index > 0) await new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
				const holder = locks.get(key);
				return { index: 1, value: holder === undefined ? undefined : { Session: holder, Value: null } };
			},
			put: async (key: string, _: string, { acquire }: { acquire: string }) => locks.set(key, acquire).has(key),
		},
	} as unknown as Client;

	const destinations = ["a", "b", "c"];
	const sharing = createSharing({
		client,
		clock: new FakeClock(),
		config: { enabled: true, prefix: "dedup/", ttlMs: 15_000 } as never,
		templates: destinations.map((destination) => ({ destination }) as TemplateConfig),
		contents: destinations,
		waitMs: 60_000,
		log: silentLogger,
		onData: () => {},
		onLeadershipChange: () => {},
	});

	sharing.start();
	await settle();
	expect(destinations.map((_, position) => sharing.isLeader(position))).toEqual([true, true, true]);
	expect(sessions).toHaveLength(1);

	await sharing.close();
});
