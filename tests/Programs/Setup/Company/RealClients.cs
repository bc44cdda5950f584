using Etcd.TestKit;

namespace Setup.Company;

/// <summary>Other makers' clients. Each calls member <c>a</c> with root's certificate, once for each file of trusted CAs.</summary>
/// <remarks>Each prints <c>ok:CLIENT:FILE</c> for a response, and otherwise its error.</remarks>
internal static class RealClients
{
    private const string Certificate = "a/client/client.pem", Key = "a/client/client-key.pem";

    // Strict, as Python is by default from version 3.13 on.
    private const string Python = $"""
        import http.client, ssl, sys
        for file in sys.argv[2:]:
            tls = ssl.create_default_context(cafile=file)
            tls.verify_flags |= ssl.VERIFY_X509_STRICT
            tls.load_cert_chain("{Certificate}", "{Key}")
            try:
                call = http.client.HTTPSConnection(sys.argv[1], 2379, context=tls)
                call.request("GET", "/version")
                print(call.getresponse().status == 200 and "ok:python:" + file)
            except OSError as error:
                print(error)
        """;

    private const string Node = $$"""
        const read = require('fs').readFileSync, [host, ...files] = process.argv.slice(2);
        for (const file of files) {
          const call = { host, port: 2379, path: '/version', agent: false,
            ca: read(file), cert: read('{{Certificate}}'), key: read('{{Key}}') };
          require('https').get(call, response => console.log(response.resume().statusCode == 200 && `ok:node:${file}`))
            .on('error', error => console.log(error.message));
        }
        """;

    private const string Java = """
        import java.io.*;
        import java.security.KeyStore;
        import javax.net.ssl.*;

        class Call {
          public static void main(String[] arguments) throws Exception {
            char[] password = "test".toCharArray();
            var keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(KeyStore.getInstance(new File("client.p12"), password), password);
            for (String file : java.util.Arrays.copyOfRange(arguments, 1, arguments.length)) {
              var cas = KeyStore.getInstance("JKS");
              cas.load(null, null);
              for (var ca : java.security.cert.CertificateFactory.getInstance("X.509").generateCertificates(new FileInputStream(file)))
                cas.setCertificateEntry("ca" + cas.size(), ca);
              var trust = TrustManagerFactory.getInstance("PKIX");
              trust.init(cas);
              var tls = SSLContext.getInstance("TLS");
              tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
              var call = (HttpsURLConnection) java.net.URI.create("https://" + arguments[0] + ":2379/version").toURL().openConnection();
              call.setSSLSocketFactory(tls.getSocketFactory());
              try {
                System.out.println(call.getResponseCode() == 200 ? "ok:java:" + file : "no");
              } catch (IOException error) {
                System.out.println(error);
              }
            }
          }
        }
        """;

    private static readonly string[] s_all = ["go", "curl", "python", "node", "java"];

    public static async Task RequireAcceptedAsync(this Machines site, params string[] files)
    {
        string output = await CallAsync(site, files);
        string[] failed = [.. from client in s_all from file in files where !IsOk(output, client, file) select $"{client} with {file}"];
        Assert.True(failed.Length == 0, $"the member is rejected by {string.Join(", ", failed)}:\n{output}");
    }

    /// <returns>The names of the clients that accept the member, with spaces between them.</returns>
    public static async Task<string> FindAcceptingAsync(this Machines site, string file)
    {
        string output = await CallAsync(site, [file]);
        return string.Join(' ', s_all.Where(client => IsOk(output, client, file)));
    }

    private static bool IsOk(string output, string client, string file) => output.Split('\n').Contains($"ok:{client}:{file}");

    private static async Task<string> CallAsync(Machines site, string[] files)
    {
        (string go, string all) = (RealTool.RequireEtcd35("etcdctl"), string.Join(' ', files));
        (string java, string javac) = (RealTool.Require("java", "default-jdk-headless"), RealTool.Require("javac", "default-jdk-headless"));
        if (!File.Exists(site.PathOf("Call.class")))
        {
            foreach ((string name, string text) in new[] { ("call.py", Python), ("call.js", Node), ("Call.java", Java) })
                await File.WriteAllTextAsync(site.PathOf(name), text, TestContext.Current.CancellationToken);
            await site.RunAsync($"{javac} -J-XX:TieredStopAtLevel=1 Call.java");
        }
        return await site.RunAsync($"""
            for file in {all}; do
              curl -sSf --cacert $file --cert {Certificate} --key {Key} -o /dev/null https://$NET.1:2379/version && echo ok:curl:$file
              (. a/etcdctl.env; ETCDCTL_CACERT=$file {go} endpoint status --cluster) && echo ok:go:$file
            done
            {RealTool.Require("python3", "python3")} call.py $NET.1 {all}
            {RealTool.Require("node", "nodejs")} call.js $NET.1 {all}
            openssl pkcs12 -export -in {Certificate} -inkey {Key} -passout pass:test -noiter -nomaciter -out client.p12
            {java} -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp . Call $NET.1 {all}
            """);
    }
}
