module a.test/waiter

go 1.21
