# The web UI at http://127.0.0.1:8500/ui/. Files with later names override this one.
ui_config {
  enabled = true
}
