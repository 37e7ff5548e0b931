import { expect, it, vi } from "vitest";
import type { RuntimeConfig } from "../config/index.ts";
import { visibleVariables } from "./child-variables.ts";

it.each([
	["CF_DNS_API_TOKEN", {}, undefined],
	["DISCO_NOTIFY", {}, undefined],
	["AWS_SECRET_ACCESS_KEY", { acme: { dnsProvider: "route53" } }, undefined],
	["AWS_SECRET_ACCESS_KEY", { dnsRecords: { provider: "route53" } }, undefined],
	["AWS_SECRET_ACCESS_KEY", {}, "hush"],
	["CF_DNS_API_TOKEN", undefined, "hush"],
])("templates and commands see %s with the balancer %j as %s", (name, routes, expected) => {
	vi.stubEnv(name, "hush");
	expect(visibleVariables({ routes } as RuntimeConfig)[name]).toBe(expected);
});
