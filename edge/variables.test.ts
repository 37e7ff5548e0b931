import { expect, test } from "vitest";
import { sharedVariables } from "./variables.ts";

const secrets = { CF_DNS_API_TOKEN: "a", CLOUDFLARE_API_KEY: "b", RFC2136_TSIG_SECRET: "c", DISCO_ACME_EAB_HMAC: "d" };
const aws = { AWS_ACCESS_KEY_ID: "e", AWS_SECRET_ACCESS_KEY: "f", AWS_SESSION_TOKEN: "g" };

test.each([
	["route53", [], {}],
	["route53", ["-retry-join", "provider=aws tag_key=a tag_value=b"], aws],
	["route53", ["-config-dir=/etc/disco"], aws],
	["cloudflare", [], aws],
])("with %s and %j, the agent gets only the secrets that it may need", (provider, args, kept) => {
	const others = { DISCO_DNS_PROVIDER: provider, PATH: "/bin" };
	expect(sharedVariables({ ...others, ...secrets, ...aws }, args)).toEqual({ ...others, ...kept });
});

test("the URLs for messages are not shared", () => {
	expect(sharedVariables({ DISCO_NOTIFY: "https://ntfy.example.com/secret", PATH: "/bin" })).toEqual({ PATH: "/bin" });
});
