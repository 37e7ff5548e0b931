import { expect, test } from "vitest";
import { routesConfig } from "./settings.ts";

const ciphersOf = (...names: string[]) =>
	routesConfig({ config: "", "data-dir": "/", "tls-ciphers": names }).tlsCiphers;

test("reads ciphers in any letter case, and the name for all", () => {
	expect(ciphersOf("ecdhe-rsa-aes128-sha")).toEqual(["ECDHE-RSA-AES128-SHA"]);
	expect(ciphersOf("ecdhe")).toHaveLength(10);
});

test.each(["ALL", "AES128-SHA", "ECDHE-RSA-AES128-SHA:eNULL", "ECDHE-RSA-AES128-SHA;\ninclude x"])(
	"refuses the cipher %j",
	(name) => {
		expect(() => ciphersOf(name)).toThrow("routes.tls_ciphers");
	},
);
