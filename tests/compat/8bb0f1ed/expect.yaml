allow:
- {from: shop/deployment/web, to: "shop/deployment/api:8080"}
- {from: shop/deployment/web, to: "shop/deployment/cache:6379"}
- {from: shop/deployment/web, to: "api.example.com:443"}
deny:
- {from: namespace/shop, to: "shop/statefulset/db:5432", except: [shop/deployment/api, shop/cronjob/report]}
- {from: shop/deployment/web, to: "shop/statefulset/db:9999"}
- {from: shop/statefulset/db, to: world}
