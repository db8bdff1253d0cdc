package rabbitbroker

// preloadFile is the name of the file with preloadScript, in the server's working directory.
const preloadFile = "preload"

// preloadScript is Erlang that runs before the server. RabbitMQ loads every module of the applications that it depends on, one
// by one, and Erlang copies its table of functions for each. The script loads them in one batch, on all processors. If it
// fails, the server loads them as usual.
const preloadScript = `
Modules = fun
  Walk([], _) -> [];
  Walk([App | Rest], Seen) ->
    case lists:member(App, Seen) orelse file:consult(code:where_is_file(atom_to_list(App) ++ ".app")) of
      {ok, [{application, _, Keys}]} ->
        proplists:get_value(modules, Keys, []) ++ Walk(proplists:get_value(applications, Keys, []) ++ Rest, [App | Seen]);
      _ -> Walk(Rest, Seen)
    end
end.
code:ensure_modules_loaded(Modules([rabbit, rabbitmq_prelaunch, rabbitmq_management, mnesia], [])).
`
