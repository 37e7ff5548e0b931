# The ACL rules for the templates in this directory.
service_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
# Shows whether all routes are protected. The templates leave out the instances of protected routes.
key "disco/routes/options/default" { policy = "read" }
# For keys that you add to a template.
key_prefix "nginx/" { policy = "read" }
