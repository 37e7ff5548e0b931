import { expect, it } from "vitest";
import { redactError } from "./secret-errors.ts";

const fetch = () => Promise.reject(new Error("no agent"));
const secret = { kind: "vault.read", id: "vault.read(db)", secret: ["Data"], fetch } as const;
const key = { kind: "kv.get", id: "kv.get(site)", use: undefined, fetch } as const;
const values: Readonly<Record<string, unknown>> = {
	[secret.id]: { Data: { password: "hush-hush-1" }, LeaseID: "lease-name" },
	[key.id]: "public-value",
};

function redact(message: string, used = [key, secret]): string {
	const error = new Error(message);
	redactError(error, { used }, ({ id }) => ({ value: values[id] }));
	return error.message;
}

it.each([
	["cannot open hush-hush-1", "cannot open [redacted]"],
	['parsing "HUSH": invalid syntax', 'parsing "[redacted]": invalid syntax'],
	["bad 'HUSH' here", "bad '[redacted]' here"],
	["bad `HUSH` here", "bad `[redacted]` here"],
	['parsing "HU"SH\nHUSH": failed', 'parsing "[redacted]": failed'],
	['can\'t parse "HUSH"', 'can\'t parse "[redacted]"'],
	["range can't iterate over HUSH\nHUSH", "range can't iterate over [redacted]"],
	["non-comparable type HUSH", "non-comparable type [redacted]"],
	["non-comparable types HUSH, HUSH", "non-comparable types [redacted]"],
	['map has no entry for key "hush-hush-1"', 'map has no entry for key "[redacted]"'],
	['bad "map has no entry for key HUSH"', 'bad "[redacted]"'],
	['bad "HUSH at <x>: HUSH"', 'bad "[redacted]"'],
])("hides the secret in the reason %j", (reason, expected) => {
	expect(redact(`t:1:2 at <f "x">: ${reason}`)).toBe(`t:1:2 at <f "x">: ${expected}`);
});

it("hides the secret in an error without a location", () => {
	expect(redact('cannot parse "HUSH" or hush-hush-1')).toBe('cannot parse "[redacted]" or [redacted]');
});

it("hides the values of a write to Vault in the quoted source", () => {
	expect(redact('t at <secret "db" "password=HU\\"SH" "api-key=HUSH">: denied')).toBe(
		't at <secret "db" "password=[redacted]" "api-key=[redacted]">: denied',
	);
});

it.each(['map has no entry for key "pasword"', 'nil data; no entry for key "Data"', "bad public-value in lease-name"])(
	"keeps what the user needs and is not secret: %s",
	(reason) => {
		expect(redact(`t at <f>: ${reason}`)).toBe(`t at <f>: ${reason}`);
	},
);

it("leaves the error of a template without secrets alone", () => {
	const message = 't at <f "a=b">: parsing "public-value": invalid syntax';
	expect(redact(message, [key])).toBe(message);
});
