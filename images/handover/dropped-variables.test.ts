import { expect, test } from "vitest";
import { checkDroppedVariables } from "./dropped-variables.ts";

test("names the dropped variables without their values", () => {
	const previous = ["PATH=/bin", "DISCO_NOTIFY=https://secret", "CF_DNS_API_TOKEN=a=b", "DISCO_PARTIALS="];
	expect(checkDroppedVariables(previous, { PATH: "/usr/bin" })).toEqual(["CF_DNS_API_TOKEN", "DISCO_NOTIFY"]);
});

test.each(["DISCO_TRUSTED_PROXIES", "DISCO_BALANCER_BIND", "DISCO_PARTIALS", "DISCO_CERTIFICATES"])(
	"refuses to drop %s unless it is given as empty",
	(name) => {
		const env = { DISCO_LABELS: "nginx-proxy" };
		expect(() => checkDroppedVariables([`${name}=x`], env)).toThrow(`add -e ${name}=`);
		expect(checkDroppedVariables([`${name}=x`], { ...env, [name]: "" })).toEqual([]);
	},
);
