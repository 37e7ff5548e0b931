import { expect, it } from "vitest";
import { findTrustProblems, type ServerCertificate } from "./certificates.ts";

const old: ServerCertificate = {
	issuer: "CN=Consul Agent CA 1",
	names: ["DNS:server.dc1.consul", "DNS:localhost", "IP Address:127.0.0.1"],
	validToMs: 2_000,
};

it.each([
	[{ names: ["DNS:server.dc1.consul"] }, []],
	[{ validToMs: 999 }, ["CERTIFICATE_EXPIRED"]],
	[{ issuer: "CN=Consul Agent CA 2" }, ["AUTHORITY_DIFFERENT"]],
	[{ names: ["DNS:localhost"] }, ["CERTIFICATE_NAME_MISSING"]],
])("agents that trust the old servers may refuse a certificate with %j: %j", (changed, codes) => {
	const found = (trustsBoth: boolean) =>
		[...findTrustProblems(old, { ...old, ...changed }, { nowMs: 1_000, trustsBoth })].map(({ code }) => code);
	expect(found(false)).toEqual(codes);
	expect(found(true)).toEqual(codes.filter((code) => code !== "AUTHORITY_DIFFERENT"));
});
