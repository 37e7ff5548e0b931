import { testExamples } from "./run-example.ts";

testExamples([
	{
		script: "blue-green/run.sh",
		shows: [/green-[12]\nblue 100\n/, "blue 90, green 10\n", "green 100\n"],
	},
	{ script: "feature-flag/run.sh", shows: [/\n\d+ of 100\n/, /\n100\n$/] },
	{ script: "nginx/run.sh", shows: ["shop-1: 4\nshop-2: 4\n", "shop-2: 8\nshop-2: 4\nshop-3: 4\n"] },
]);
