module waiter

go 1.21
