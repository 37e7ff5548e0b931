import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { findUnmanagedServers } from "./file-layout.ts";
import {
	extractStructure,
	freeSlotAddress,
	parseSectionServers,
	type Section,
	sectionText,
	splitFile,
} from "./section.ts";
import type { Server } from "./server.ts";

const server: fc.Arbitrary<Server> = fc
	.record({
		name: fc.oneof(fc.stringMatching(/^[A-Za-z0-9_.:-]{1,12}$/), fc.constant("disabled")),
		address: fc.constantFrom("10.0.0.1", "2001:db8::1"),
		port: fc.integer({ min: 1, max: 65_535 }),
		weight: fc.integer({ min: 1, max: 256 }),
		state: fc.constantFrom("ready" as const, "drain" as const, "maint" as const),
	})
	// In a file, a draining server has weight 0, and a free slot has the address `freeSlotAddress`.
	.map((one) =>
		one.state === "drain"
			? { ...one, weight: 0 }
			: one.state === "maint"
				? { ...one, weight: 1, ...freeSlotAddress }
				: one,
	);
const section: fc.Arbitrary<Section> = fc.record({
	backend: fc.stringMatching(/^[A-Za-z0-9_.:-]{1,12}$/),
	service: fc.constantFrom(
		undefined,
		"blue.api@dc2",
		'a" in 3 slots; each: ssl\nb',
		"100%22 服务",
		"# disco-template: end of a",
	),
	slots: fc.integer({ min: 0, max: 40 }),
	options: fc.constantFrom(
		"",
		"check inter 2s",
		"cookie {name} check",
		"check cookie {name}",
		"check slowstart 10000ms",
	),
	servers: fc.array(server, { maxLength: 6 }),
});
const file = (sections: readonly Section[]) =>
	`defaults\n\tmode http\n${sections.map((one) => `backend ${one.backend}\n${sectionText(one)}\n`).join("")}`;

describe("server lines in HAProxy's file", () => {
	it("are read as they were written", () => {
		fc.assert(
			fc.property(fc.array(section, { maxLength: 3 }), (sections) => {
				const found = splitFile(file(sections)).sections;
				expect(found.map((one) => ({ ...one, servers: parseSectionServers(one) }))).toMatchObject(sections);
			}),
		);
	});

	it("are not part of the structure, but their options and the number of slots are", () => {
		fc.assert(
			fc.property(section, fc.array(server, { maxLength: 6 }), (one, servers) => {
				expect(extractStructure(file([{ ...one, servers }]))).toBe(extractStructure(file([one])));
				expect(extractStructure(file([{ ...one, slots: one.slots + 1 }]))).not.toBe(extractStructure(file([one])));
				expect(extractStructure(file([{ ...one, options: "ssl" }]))).not.toBe(extractStructure(file([one])));
				expect(extractStructure(`${file([one])}\tserver x 10.0.0.1:80 weight 1\n`)).not.toBe(
					extractStructure(file([one])),
				);
			}),
		);
	});

	it("are distinguished from those that users have written", () => {
		const servers: Server[] = [{ name: "a", address: "10.0.0.1", port: 80, weight: 5, state: "ready" }];
		const ours = sectionText({ backend: "api", slots: 0, options: "", servers });
		const text = `listen stats
	server x 10.0.0.9:80
backend api
	balance roundrobin
	server sorry 10.0.0.8:80 backup
${ours}
	# server old 10.0.0.8:80
	server-template t 2 10.0.0.7:80 check
	server-template u 4-5 10.0.0.7:80 check
frontend http
	server y 10.0.0.9:80
`;

		expect(findUnmanagedServers(text)).toEqual(new Map([["api", new Set(["sorry", "t1", "t2", "u4", "u5"])]]));
	});

	it("look like this", () => {
		const servers: Server[] = [
			{ name: "a", address: "10.0.0.1", port: 80, weight: 5, state: "ready" },
			{ name: "b", address: "::1", port: 80, weight: 5, state: "drain" },
			{ name: "api3", address: "10.0.0.9", port: 80, weight: 5, state: "maint" },
		];
		const text = sectionText({ backend: "api", slots: 3, options: "check cookie {name}", servers });
		expect(text).toBe(`	# disco-template: servers of api in 3 slots; each: check cookie {name}
	server a 10.0.0.1:80 weight 5 check cookie a
	server b [::1]:80 weight 0 check cookie b
	server api3 127.0.0.1:1 weight 1 check cookie api3 disabled
	# disco-template: end of api`);
	});
});
