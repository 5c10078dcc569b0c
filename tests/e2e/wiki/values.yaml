# The name of the web server's Deployment.
web: web
migration: false
search: false
