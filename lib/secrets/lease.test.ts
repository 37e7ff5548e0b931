import { expect, it } from "vitest";
import { createLease, type Lease, nextStep } from "./lease.ts";

const full = createLease({ seconds: 30, renewable: true }, 0, 0.9);

it.each<[string, Partial<Lease>, boolean, string, number]>([
	["a full grant", {}, true, "renew", 20_000],
	["a grant near the maximum lifetime", { endMs: 15_000 }, true, "replace", 9_000],
	["a lease that cannot be renewed", { renewable: false }, true, "replace", 27_000],
	["a failed renewal", { failed: { count: 2, atMs: 20_000 } }, true, "renew", 20_500],
	["a failure just before the last fifth", { failed: { count: 9, atMs: 23_900 } }, true, "replace", 24_000],
	["the same without a replacement", { failed: { count: 9, atMs: 23_900 } }, false, "renew", 26_950],
])("plans the step after %s", (_, change, canReplace, action, atMs) => {
	expect(nextStep({ ...full, ...change }, canReplace)).toEqual({ action, atMs });
});
