import { expect, it } from "vitest";
import { toInvocation } from "./command.ts";

it.each([
	["./reload", "./reload"],
	["mysql -psecret -e 'flush hosts'", "mysql ..."],
	["exec /usr/bin/app --token secret", "/usr/bin/app ..."],
	["PGPASSWORD=secret psql", "psql ..."],
	[`A='a secret' B="another secret" psql -c select`, "psql ..."],
	["A=a\\ secret psql", "sh ..."],
	["A=$(decrypt secret) psql", "sh ..."],
	["(echo secret | app)", "sh ..."],
])("shows %s as %s", (text, shown) => {
	expect(toInvocation({ text }).displayText).toBe(shown);
});
