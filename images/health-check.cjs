// The health check of images up to 0.4.0, which does the same as health-check.sh.
// Tools that recreate a container with a new image can keep its old command.
let response = "";
process.exitCode = 1;
require("node:net")
	.connect(process.argv[2])
	.setEncoding("utf8")
	.on("data", (text) => {
		response = (response + text).replace(/^\.+/, "");
	})
	.on("error", (error) => {
		response = `process 1 of the container is not responding: ${error.message}\n`;
	})
	.on("close", () => {
		process.stdout.write(response);
		if (response === "ok\n") process.exitCode = 0;
	});
