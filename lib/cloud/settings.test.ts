import { expect, it } from "vitest";
import { parseProviderSettings } from "./settings.ts";

it("reads plain and quoted values in any order", () => {
	const text = ' tag_key=aws:role  provider=aws tag_value = "a \\"b\\"=c" secret_access_key=x/y+z ';
	expect(Object.fromEntries(parseProviderSettings(text))).toEqual({
		provider: "aws",
		tag_key: "aws:role",
		tag_value: 'a "b"=c',
		secret_access_key: "x/y+z",
	});
});

it.each([
	["provider=azure secret_access_key=hush", "only provider=aws; use the servers' addresses, or a DNS name"],
	['provider=k8s label_selector="app=hush"', "a headless service"],
	["provider=aws secret_access_key=hush", "requires tag_key and tag_value"],
	["provider=aws session_token=hush==", "put double quotes around"],
	["provider=aws hush", "KEY=VALUE"],
	["provider=aws region=hush region=b", "region is specified twice"],
	["provider=aws tag_key=a tag_value=b endpoint=http://[hush", "not a valid URL"],
])("refuses %s without showing its values", (text, message) => {
	expect(() => parseProviderSettings(text)).toThrow(message);
	expect(() => parseProviderSettings(text)).not.toThrow("hush");
});
