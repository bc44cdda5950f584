using System.Text;
using Etcd.Foundation.Metrics;
using Etcd.Proxy.Calls;
using Microsoft.Extensions.Time.Testing;

namespace Etcd.Proxy.Tests.Calls;

public sealed class RangeCacheTests
{
    private readonly FakeTimeProvider _clock = new();
    private readonly RangeCache _cache;

    public RangeCacheTests() => _cache = new RangeCache(new MetricRegistry(), _clock);

    [Theory]
    [InlineData("a", "", "a", "", true)]
    [InlineData("a", "", "b", "", false)]
    [InlineData("a", "c", "b", "", true)]
    [InlineData("a", "c", "c", "", false)]
    [InlineData("b", "", "a", "c", true)]
    [InlineData("a", "c", "b", "d", true)]
    [InlineData("a", "b", "b", "c", false)]
    [InlineData("b", "\0", "a", "", false)]
    [InlineData("b", "\0", "c", "", true)]
    [InlineData("c", "", "b", "\0", true)]
    [InlineData("x", "z", "a", "\0", true)]
    public void Invalidate_WhatItTouches_IsForgotten(string key, string end, string writtenKey, string writtenEnd, bool isForgotten)
    {
        Put("id", Range(key, end), "answer");
        _cache.Invalidate(Range(writtenKey, writtenEnd));
        Assert.Equal(isForgotten ? null : "answer", Get("id"));
    }

    /// <summary>The answer was made before the write, and comes after it.</summary>
    [Fact]
    public void Invalidate_WhileAnAnswerIsAwaited_KeepsItOut()
    {
        RangeCache.Filling touched = _cache.Begin("a", Range("a", "")), other = _cache.Begin("b", Range("b", ""));
        _cache.Invalidate(Range("a", ""));
        _cache.Complete(touched, "old"u8.ToArray());
        _cache.Complete(other, "good"u8.ToArray());
        Assert.Null(Get("a"));
        Assert.Equal("good", Get("b"));
    }

    [Fact]
    public void Answers_GetOld()
    {
        Put("id", Range("a", ""), "answer");
        _clock.Advance(RangeCache.MaxAge - TimeSpan.FromTicks(1));
        Assert.Equal("answer", Get("id"));
        _clock.Advance(TimeSpan.FromTicks(1));
        Assert.Null(Get("id"));
    }

    [Fact]
    public void Bounds_InNumberAndBytes_TheLongestUnusedGoes()
    {
        for (int i = 0; i < 2048; i++)
            Put($"{i}", Range($"{i}", ""), "x");
        Assert.Equal("x", Get("0"));
        Put("more", Range("more", ""), "x");
        Assert.Equal(("x", null, "x"), (Get("0"), Get("1"), Get("more")));

        byte[] large = new byte[1_000_000];
        for (int i = 0; i < 68; i++)
            _cache.Complete(_cache.Begin($"large{i}", Range("l", "m")), large);
        Assert.False(_cache.TryGet("large0", out _));
        Assert.True(_cache.TryGet("large67", out _));
        _cache.Complete(_cache.Begin("large67", Range("l", "m")), new byte[1024 * 1024]);
        Assert.False(_cache.TryGet("large67", out _)); // Too large to keep, and newer than what was kept.
    }

    private void Put(string id, KeyInterval range, string answer) => _cache.Complete(_cache.Begin(id, range), Encoding.UTF8.GetBytes(answer));

    private string? Get(string id) => _cache.TryGet(id, out ReadOnlyMemory<byte> answer) ? Encoding.UTF8.GetString(answer.Span) : null;

    private static KeyInterval Range(string key, string end) => new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(end));
}
