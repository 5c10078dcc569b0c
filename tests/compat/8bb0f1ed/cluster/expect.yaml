allow:
- {from: shop/deployment/web, to: "shop/deployment/db:5432"}
- {from: shop/deployment/web, to: "shop/deployment/cache:6379"}
- {from: shop/deployment/mailer, to: "shop/deployment/db:5432"}
deny:
- {from: shop/deployment/db, to: shop/deployment/web}
- {from: shop/deployment/web, to: "shop/deployment/db:9187"}
- {from: shop/deployment/mailer, to: world}
