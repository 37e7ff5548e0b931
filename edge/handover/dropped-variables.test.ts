import { expect, test } from "vitest";
import { checkDroppedVariables } from "./dropped-variables.ts";

test("names the dropped variables without their values", () => {
	const previous = ["PATH=/bin", "DISCO_NOTIFY=https://secret", "CF_DNS_API_TOKEN=a=b", "DISCO_PARTIALS="];
	expect(checkDroppedVariables(previous, { PATH: "/usr/bin" })).toEqual(["CF_DNS_API_TOKEN", "DISCO_NOTIFY"]);
});

const refusal = (fact: RegExp) =>
	expect.objectContaining({ code: "OPTION_INVALID", message: expect.stringMatching(fact) });

test.each([
	"DISCO_TRUSTED_PROXIES",
	"DISCO_BALANCER_BIND",
	"DISCO_HTTP_PORT",
	"DISCO_HTTPS_PORT",
	"DISCO_PARTIALS",
	"DISCO_BALANCER_SOURCE",
	"DISCO_LABELS",
])("refuses to drop %s unless it is given as empty", (name) => {
	expect(() => checkDroppedVariables([`${name}=x`], {})).toThrow(refusal(new RegExp(`add -e ${name}=`)));
	expect(checkDroppedVariables([`${name}=x`], { [name]: "" })).toEqual([]);
	expect(checkDroppedVariables([`${name}=x`], { [name]: "y" })).toEqual([]);
});

test.each(["nginx-proxy", "traefik,NGINX-Proxy"])("refuses to drop DISCO_CERTIFICATES with the labels %s", (labels) => {
	const previous = ["DISCO_CERTIFICATES=/certs"];
	expect(() => checkDroppedVariables(previous, { DISCO_LABELS: labels })).toThrow(refusal(/DISCO_CERTIFICATES/));
	expect(checkDroppedVariables(previous, { DISCO_LABELS: labels, DISCO_CERTIFICATES: "" })).toEqual([]);
});

test.each([undefined, "traefik"])("lets DISCO_CERTIFICATES go with the labels %s", (labels) => {
	expect(checkDroppedVariables(["DISCO_CERTIFICATES=/certs"], { DISCO_LABELS: labels })).toEqual([
		"DISCO_CERTIFICATES",
	]);
});

test("names all missing protections together, even if a value begins with a line break", () => {
	const previous = ["DISCO_TRUSTED_PROXIES=\n10.0.0.1", "DISCO_PARTIALS=/partials"];
	expect(() => checkDroppedVariables(previous, {})).toThrow(refusal(/DISCO_PARTIALS.*DISCO_TRUSTED_PROXIES/));
});

test("does not mistake a part of a value for a name", () => {
	expect(checkDroppedVariables(["app.url=https://a.test/?secret=1"], {})).toEqual([]);
});
