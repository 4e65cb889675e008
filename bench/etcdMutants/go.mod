module crucible.test/etcdmutants

go 1.27
