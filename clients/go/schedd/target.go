package schedd

// ToWebhook returns a target that is sent a POST request with the payload as its body.
func ToWebhook(url string) Target { return Target{Webhook: &WebhookTarget{URL: url}} }

// ToWorker returns a target for the workers that have a handler of this name.
func ToWorker(handler string) Target { return Target{Worker: &WorkerTarget{Handler: handler}} }
