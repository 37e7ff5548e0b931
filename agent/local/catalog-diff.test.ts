import { expect, it } from "vitest";
import type { ServiceContent } from "../endpoints/index.ts";
import { serviceContent } from "../state/testing/records.ts";
import { diffUnit, isInSync } from "./catalog-diff.ts";

/**
 * A different value for each field. `later` checks that a field added in the future is compared without any code
 * change.
 */
const others: Partial<ServiceContent> & { readonly later: string } = {
	later: "value",
	service: "shop",
	kind: "other",
	tags: ["v2"],
	address: "10.0.0.9",
	taggedAddresses: { wan: { address: "192.0.2.1", port: 1 } },
	meta: { version: "2" },
	port: 1,
	ports: [{ name: "admin", port: 2, isDefault: true }],
	socketPath: "/run/shop.sock",
	weights: { passing: 2, warning: 1 },
	enableTagOverride: true,
	locality: { region: "eu", zone: "eu-1" },
	proxy: { Mode: "direct" },
	connect: { Native: true },
};

const checks = new Map();
const isSame = (a: ServiceContent, b: ServiceContent) =>
	isInSync(diffUnit({ service: a, checks }, { service: b, checks }, () => false));

it("notices a change of any field of a service", () => {
	const web = serviceContent("web");
	expect(isSame({ ...web }, web)).toBe(true);
	const unnoticed = Object.entries(others).filter(([name, value]) => isSame({ ...web, [name]: value }, web));
	expect(unnoticed).toEqual([]);
});

it("treats missing lists and maps as empty", () => {
	const web = serviceContent("web");
	const absent = { tags: null, meta: null, taggedAddresses: null };
	expect(isSame({ ...web, ...absent }, { ...web, tags: [], meta: {}, taggedAddresses: {} })).toBe(true);
});
