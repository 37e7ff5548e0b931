import { expect, test } from "vitest";
import { matchesHash } from "./crypt.ts";
import { PasswordVerifier } from "./verifier.ts";

test.each([
	[
		"secret",
		"$6$rounds=1000$salt$HNxBeBnDfSfUrTj6KiLnmd7tGCvHEmcExh8kl/S0cZ5WrCciNZgfhbpkeFQ4JfkHX.8vPq45lY0iINnCx1Lkm.",
	],
	["secret", "$5$rounds=1001$0123456789abcdef$Z7f6KKZefKOiCUaWprBWO7J3oIuoEknofNX9ntfXhqC"],
	["", "$5$rounds=1000$s$cdjvTno7yp4OJ1Yyxn95LrCQTyxHsv3TK6lXb48P4L1"],
	[
		"pä:ß ".repeat(20),
		"$6$rounds=1000$s$BpASD666SoyZ5Ks3ojAvZD22E/Fter2FjeNtVgILQ96WuL65pXz6ztIlgH9URcaNPKnVHEYM5utNjrrLT8hww1",
	],
	["pä:ß ".repeat(20), "$2y$04$mwGk0wNOfjLl0EvNSYdWrOM.NL77mNvZTFhEtlU6wZBUTu6024PPm"],
])("agrees with the hash of the C library, %#", (password, hash) => {
	expect(matchesHash(Buffer.from(password), hash)).toBe(true);
	expect(matchesHash(Buffer.from(`x${password}`), hash)).toBe(false);
});

test("the queue is bounded in all and for each client, and a known password passes it", async () => {
	let computed = 0;
	const verifier = new PasswordVerifier(async ({ passwordHex }) => {
		computed++;
		return passwordHex === "ff";
	});
	const verify = (client: string, passwordHex: string, hash = "ada") => verifier.verify({ client, hash, passwordHex });
	const admitted = async (results: readonly Promise<string>[]) =>
		(await Promise.all(results)).filter((result) => result !== "unknown").length;
	const numbers = Array.from({ length: 30 }, (_, at) => at + 10);

	expect([await admitted(numbers.map(() => verify("browser", "ff"))), computed]).toEqual([30, 1]);

	const ofOne = numbers.map((number) => verify("one", `aa${number}`));
	const ofMany = numbers.map((number) => verify(`client${number}`, `bb${number}`));
	expect(await Promise.all([verify("one", "ff"), verify("one", "ff", "bob")])).toEqual(["right", "unknown"]);
	expect([await admitted(ofOne), await admitted(ofMany)]).toEqual([4, 12]);
});
