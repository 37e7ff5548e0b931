import { expect, it } from "vitest";
import { findTerms } from "./terms.ts";

it.each([
	["How do I roll back?", "disco rollback"],
	["rollback", "A bad version is rolled back"],
	["deploying", "Deployments"],
	["losing machines", "A machine is lost"],
	["Let’s Encrypt certs", "a certificate from Let's Encrypt"],
	["ROUTE_HOLD", "SERVICE_5000_ROUTE_HOLD: 60s"],
	["hold", "ROUTE_HOLD"],
	["SERVICE_NAME", "SERVICE_&lt;port&gt;_NAME"],
	["with", "with"],
])("the query %s has only terms of the text %s", (query, text) => {
	const terms = findTerms(query);
	expect(terms).not.toEqual([]);
	expect(findTerms(text, "text")).toEqual(expect.arrayContaining(terms));
});

it("an identifier matches with any port, but does not match its single words", () => {
	expect(findTerms("SERVICE_3000_NAME")).toEqual(["service_3000_name", "service_name"]);
	expect(findTerms("SERVICE_5000_NAME", "text")).toContain("service_name");
});
