import { expect, test } from "vitest";
import { dnsRecordsConfig } from "./dns-records.ts";

const names = (length: number) => Array.from({ length }, (_, at) => `a${at}.example.com`);

test.each([
	[{ "dns-records": names(10_000) }, /limit is \d+ domains/],
	[{ "dns-records": names(1), "public-address": names(5) }, /limit is 4 addresses/],
])("the settings of DNS records are limited (%#)", (layer, reason) => {
	expect(() => dnsRecordsConfig(layer as never)).toThrow(reason);
});
