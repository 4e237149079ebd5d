gates, name = ENV["GATES"], ARGS[1]
for gate in 1:4
    result = sum(pmap(n -> n^gate, 1:100))
    println(result)
    open(rows -> println(rows, result), "$name.rows", "a")
    write("$gates/$name.$gate", read(`uname -n`))
    while gate < 4 && !isfile("$gates/$gate.go")
        sleep(0.1)
    end
end
