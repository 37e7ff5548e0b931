import { expect, test } from "vitest";
import { acmeConfig } from "./acme.ts";

const base = { "acme-email": "me@example.com", "dns-provider": "Cloudflare" };

test("reads the staging CA, and domains as people write them", () => {
	const domains = ["*.Example.com", "example.com.", "bücher.de"];
	expect(acmeConfig({ ...base, "acme-directory": "staging", "acme-wildcards": domains }, 80)).toMatchObject({
		directory: "https://acme-staging-v02.api.letsencrypt.org/directory",
		dnsProvider: "cloudflare",
		wildcards: ["example.com", "xn--bcher-kva.de"],
	});
});

test.each([
	[{ "acme-email": undefined }, "acme_email: is missing"],
	[{ "dns-provider": "other" }, "is not one of cloudflare, rfc2136, route53, command"],
	[{ "dns-provider": "command" }, "acme_dns_command: is missing"],
	[{ "dns-provider": undefined, "acme-wildcards": ["example.com"] }, "dns_provider: is missing"],
	[{ "acme-wildcards": ["true"] }, "is not a public domain"],
	[{ "acme-wildcards": ["home.internal"] }, "is not a public domain"],
	[{ "acme-wildcards": ["https://example.com"] }, "is not valid"],
	[{ "dns-wait": -1 }, "must be from 0"],
])("refuses %j", (layer, reason) => expect(() => acmeConfig({ ...base, ...layer }, 80)).toThrow(reason));
