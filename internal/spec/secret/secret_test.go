package secret

import (
	"encoding/base64"
	"encoding/hex"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/fstest"
)

// checkSpans expects exactly the secrets that a text has between « and ».
func checkSpans(t *testing.T, want string, find func(string) []Span) {
	t.Helper()
	text := strings.NewReplacer("«", "", "»", "").Replace(want)
	if got := Replace(text, find(text), func(_, value string) string { return "«" + value + "»" }); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSecretsInRequestsAndCommands(t *testing.T) {
	for _, text := range []string{
		`{"name":"ann","password":"«a \"b»","passenger":"bob","key":"blue","idempotency_token":"k-1234"}`,
		`{"password":"«$ecret»"}`, `{"password":"Not-a-secret-1!","token":"{{.Saved.token}}","secret":true}`, `{"token":"«a{{"{{"}}b»"}`,
		`{"query":"mutation { login(password: \"«hunter2»\") }"}`, `{"query":"mutation($password: String!) { login(password: $password) }"}`,
		`grant_type=password&user%5Bpassword%5D=«p%21»&pwd=«abcd»`, `POST /orders?api_key=«abcd»&key=«MadeUp12345»&sku=MadeUp12345`,
		"name=\"password\"\r\n\r\n«a b»\r\n", `<a><Password>«abcd»</Password></a>`, `SELECT '«abcd»' AS token, 'ann' AS owner`,
		`curl -u ann:«abcd» -H 'Authorization: Bearer «abcd»' -b '«sid=1; b=2»' localhost:80`, `curl -H "Authorization: Bearer $TOKEN"`,
		`{"backup_codes":["«ab-12»", "«cd-34»"],"tags":["MadeUp12345"],"pin":"«MadeUp12345»","board":{"pin":"top"}}`,
		`API_TOKEN=«abcd» ./app --password «abcd» --token-ttl 5000`, `amqp://guest:guest@mq postgres://shop:«a@b»@db/shop`,
	} {
		checkSpans(t, text, InText)
	}
	checkSpans(t, "«abcd»", func(word string) []Span { return InArgument("--api-key", word) })
	checkSpans(t, "abcd", func(word string) []Span { return InArgument("--routing-key", word) })
	for word, flag := range map[string]string{"«sid=abcd»": "-b", "0.0.0.0:8000": "-b", "«ann:made-up»": "-u", "redis://localhost": "-u"} {
		checkSpans(t, word, func(word string) []Span { return InArgument(flag, word) })
	}
}

func TestSecretsInAddresses(t *testing.T) {
	for _, text := range []string{
		"POST /notes?key=«UUID»&folder=UUID&idempotency_key=UUID", "/health?auth=«made4711up»&sort_key=created_at&key={{.Saved.key}}",
		"GET /done?code=«UUID»", "GET /cart?code=SUMMER25", "GET /done?code=«Made1Up2Made3Up4Made5Up»", "GET /errors?code=Oauth2Base64TokenHasExpired", "POST /ping/«UUID»/fail", "POST /folders/UUID/ping", "POST /ping/{{.ID}}",
		"curl https://shop.example/webhooks/bank/«00112233aabbccdd»?a=b", "POST /webhooks/bank/v2", "/var/hooks/UUID",
		"POST /in/«xMadeUp111xMadeUp222xMadeUp333xYZ»", "POST /notes/01ARZ3NDEKTSV4RRFFQ69G5FAV", "POST /shop.v1.OrderService/CreateOrderWithItemsAndShippingAddress",
	} {
		checkSpans(t, strings.ReplaceAll(text, "UUID", "12345678-aaaa-4bbb-8ccc-1234567890ab"), InText)
	}
}

func TestSecretsInHeaders(t *testing.T) {
	for _, line := range []string{
		"Authorization: Bearer «abcd»", "Authorization: Bearer {{.Saved.TOKEN}}", "X-Shop-Key: «abcd»", "Idempotency-Key: MadeUp12345",
		"Cookie: «sid=abcd; b=2»", "Cookie: a={{.Saved.a}}; sid=«abcd»", "Host: localhost:8080", "Authorization: Basic «YWJjZDo=»",
	} {
		name, value, _ := strings.Cut(line, ": ")
		checkSpans(t, value, func(text string) []Span { return InHeader(name, text) })
	}
}

func TestMasksSettingsFilesAndSparesPlainValues(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		".env": "no setting!\r\nexport SMS_AUTH=MadeUp2222 # mine\r\nCHAT_URL=https://chat.example/T01/MadeUp1111\r\nODD='MadeUp3333'\nDB_PASSWORD=postgres\n" +
			"SIGNER=\"-----BEGIN PRIVATE KEY-----\nMadeUpLine1\nMadeUpLine2\n-----END PRIVATE KEY-----\"\nUSE_TOKEN=true\nROUTING_KEY=orders-created-v2\n" +
			"MQ_PASS=a\"b&c/1234\nJWT_SECRET=change-me-please\nAPI_TOKEN=made-up-words-only\nOUTBOX_KEY=outbox:pending\nEVENT=OrderPlacedIntegrationEventV2\n",
		".env.example": "JWT_SECRET=change-me-please\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var known Set
	known.AddSettingsFiles(dir)
	checkSpans(t, `«MadeUp2222» chat.example/T01/«MadeUp1111» «MadeUp3333» «MadeUpLine1»\n«MadeUpLine2» «a%22b%26c%2F1234» «a\"b&c/1234» «made-up-wor»...`, known.Find)
	checkSpans(t, "postgres true orders-created-v2 change-me-please outbox:pending made-up-work OrderPlacedIntegrationEventV2", known.Find)
}

func TestASecretIsFoundInEachEncoding(t *testing.T) {
	var known, twin Set
	known.Add("password", "Grün'Pw <7>/😀")
	twin.Add("password", "Grün'Pw <8>/😀")
	for _, text := range []string{
		`"«Gr\u00fcn'Pw <7>\/\ud83d\ude00»"`, `\"«Gr\\u00FCn\\u0027Pw \\u003c7>/😀»\"`, `b'«Gr\xc3\xbcn\'Pw <7>/\xf0\x9f\x98\x80»'`,
		`a=«Gr%C3%BCn'Pw%20%3c7%3e/%F0%9F%98%80»&b`, `«Gr%C3%BCn'Pw+%3C7%3E%2F%F0%9F%98%80»`, `<p>«Gr&uuml;n&#x27;Pw &lt;7&gt;/😀»</p>`,
		`('«Grün''Pw <7>/😀»')`, "«Gr=C3=BCn'P=\r\nw <7>/=F0=9F=98=80»", "«Grün'Pw <7»\n... 100 bytes left out ...",
		`\x00«` + hex.EncodeToString([]byte("Grün'Pw <7>/😀")) + "»",
	} {
		checkSpans(t, text, known.Find)
		checkSpans(t, strings.NewReplacer("«", "", "»", "").Replace(text), twin.Find)
	}
	for _, before := range []string{"", "a", "ab"} {
		text := base64.StdEncoding.EncodeToString([]byte(before + "Grün'Pw <7>/😀!"))
		if got := known.Mask(text); len(got) > len("YWJ***IQ==") || twin.Mask(text) != text {
			t.Errorf("%s became %s, and %s with another secret", text, got, twin.Mask(text))
		}
	}
}

func TestAHeaderWithAnyNameMayHaveAKey(t *testing.T) {
	for _, line := range []string{"X-Tenant: «MadeUp12345»", "X-Tenant: acme-north-1", "X-Request-Id: MadeUp12345", "X-Hash: 00112233445566778899aabbccddeeff"} {
		name, value, _ := strings.Cut(line, ": ")
		var known Set
		known.AddHeader(name, strings.Trim(value, "«»"))
		checkSpans(t, value, known.Find)
	}
}

func TestTheNameOfATableIsNeverMasked(t *testing.T) {
	var known Set
	known.Add("password", "subscriptions")
	known.DropNames(func(name string) bool { return name == "subscriptions" || name == "notifications" })
	known.Add("password", "notifications")
	known.Add("password", "correcthorsebattery")
	checkSpans(t, "subscriptions notifications «correcthorsebattery»", known.Find)
}

func TestMaskedLeavesTheOriginalAlone(t *testing.T) {
	type result struct{ Lines map[string][]*string }
	with := func(text string) result { return result{map[string][]*string{text: {&text, nil}}} }
	var known Set
	known.Add("token", "MadeUp1")
	original := with("a MadeUp1")
	if got := Masked(&known, original); !reflect.DeepEqual(got, with("a ***")) || !reflect.DeepEqual(original, with("a MadeUp1")) {
		t.Errorf("got %v from %v", got, original)
	}
}

func FuzzStoreKeepsEachValue(f *testing.F) {
	for _, seed := range []string{"a=b # c", "\"a\nb", " $a'\\", "\xff", `password="a://b:c@d"`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var known Set
		known.AddSpans(text, append(InSetting("KEY", text), InHeader("Cookie", text)...))
		known.Mask(text)
		settingsIn(text)
		_, _ = ReadStore(fstest.MapFS{File: {Data: []byte(text)}})
		got, err := ReadStore(fstest.MapFS{File: {Data: Store{"A": text}.Format()}})
		if err != nil || got["A"] != text {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
