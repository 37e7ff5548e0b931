import { expect, test } from "vitest";
import { matchesHash } from "./crypt.ts";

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
