import { X509Certificate } from "node:crypto";
import { afterEach, describe, expect, it } from "vitest";
import { agent, closeAgents } from "../testing/test-agent.ts";

afterEach(closeAgents);

type Json = Record<string, unknown>;
const get = async (url: string) => (await (await fetch(url)).json()) as Json;

describe("the CA", () => {
	it("is created once, on first use, and its key never appears in a response", async () => {
		const { base, store } = await agent();
		expect(store.authority().value).toBeUndefined();
		const paths = ["/v1/connect/ca/roots", "/v1/agent/connect/ca/roots", "/v1/connect/ca/roots?stale"];
		const [first, ...others] = await Promise.all(paths.map((path) => get(base + path)));
		expect(others).toEqual([first, first]);
		const [root] = (first?.["Roots"] ?? []) as Json[];
		expect(root).toMatchObject({ ID: first?.["ActiveRootID"], Active: true, PrivateKeyType: "ec" });
		expect(new X509Certificate(String(root?.["RootCert"])).ca).toBe(true);
		expect(JSON.stringify(first)).not.toContain("PRIVATE KEY");
		const pem = await fetch(`${base}/v1/connect/ca/roots?pem=true`);
		expect(pem.headers.get("content-type")).toBe("application/pem-certificate-chain");
		expect(await pem.text()).toBe(root?.["RootCert"]);
		expect((await fetch(`${base}/v1/connect/ca/roots?pem=maybe`)).status).toBe(400);
	});

	it("signs certificates of services, which stay the same", async () => {
		const { base } = await agent();
		const leaf = await get(`${base}/v1/agent/connect/ca/leaf/web`);
		const certificate = new X509Certificate(String(leaf["CertPEM"]));
		const pem = await (await fetch(`${base}/v1/connect/ca/roots?pem=true`)).text();
		expect(certificate.verify(new X509Certificate(pem).publicKey)).toBe(true);
		expect(certificate.subjectAltName).toBe(`URI:${leaf["ServiceURI"]}`);
		expect(leaf["ServiceURI"]).toMatch(/^spiffe:\/\/[-0-9a-f]{36}\.consul\/ns\/default\/dc\/dc1\/svc\/web$/);
		expect(await get(`${base}/v1/agent/connect/ca/leaf/web?index=${leaf["ModifyIndex"]}&wait=10ms`)).toEqual(leaf);
		const other = await get(`${base}/v1/agent/connect/ca/leaf/db`);
		expect(other["CertPEM"]).not.toBe(leaf["CertPEM"]);
	});
});
