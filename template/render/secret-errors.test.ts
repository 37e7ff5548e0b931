import { expect, it } from "vitest";
import { redactError } from "./secret-errors.ts";

it.each([
	"t at <f>: cannot open hush-hush-1",
	't at <f>: parsing "HUSH": invalid syntax',
	"t at <f>: range can't iterate over HUSH",
	't at <secret "db" "password=HUSH">: denied',
])("hides the secret in: %s", (message) => {
	const error = new Error(message);
	const used = [{ id: "vault.read(db)", secret: ["Data"], fetch: () => Promise.reject(new Error("no agent")) }];

	redactError(error, { used, missing: [], result: { failed: error } }, () => ({
		value: { Data: { password: "hush-hush-1" } },
	}));
	expect(error.message).toContain("[redacted]");
	expect(error.message).not.toMatch(/hush/i);
});
