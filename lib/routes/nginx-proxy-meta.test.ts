import { expect, test } from "vitest";
import { nginxProxyMarks, nginxProxyMeta } from "./nginx-proxy-meta.ts";

test.each([true, false])("marks pass through Meta (%s)", (isSet) => {
	const marks = { pathHash: "0a1b", ignoresCertificates: isSet, ignoresClientCas: !isSet, hasDefaultHsts: isSet };
	expect(nginxProxyMarks(nginxProxyMeta(marks))).toEqual(marks);
	expect(nginxProxyMarks({ translated_from: "French" })).toBeUndefined();
});
