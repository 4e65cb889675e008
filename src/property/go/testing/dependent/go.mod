module example.com/dependent

go 1.21

require example.com/store v0.0.0

replace example.com/store => ./store
