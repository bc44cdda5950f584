using System.Net;
using ClusterFaults.Hosts;

namespace ClusterFaults.Faults;

/// <summary>Speaks to the members' fail points over their control ports.</summary>
internal sealed class FailPointControl : IDisposable
{
    private readonly HttpClient _client = new() { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<string[]> NamesAsync(MemberProcess member) =>
        [.. (await _client.GetStringAsync(member.FailPoints)).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('=')[0])];

    /// <returns>False if the member is not there to hear it.</returns>
    public async Task<bool> SetAsync(MemberProcess member, string name, string term)
    {
        try
        {
            using HttpResponseMessage answer = await _client.PutAsync(new Uri(member.FailPoints, name), new StringContent(term));
            if (answer.StatusCode == HttpStatusCode.BadRequest)
                throw new InvalidOperationException($"{name}={term}: {await answer.Content.ReadAsStringAsync()}");
            return true;
        }
        catch (Exception gone) when (gone is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }

    public Task<bool> ClearAsync(MemberProcess member, string name) => SetAsync(member, name, "off");

    public void Dispose() => _client.Dispose();
}
